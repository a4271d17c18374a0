import { expect, test } from 'bun:test'
import { loadHooks } from '../framework/feature.ts'
import type { NodeStatus } from '../framework/status.ts'
import { nodeFeatures } from '../node/features.ts'
import { statusText } from './commands/status-text.ts'
import { commandTable } from './table.ts'

const { features } = nodeFeatures

test('uninstalling withdraws addresses and routes before it stops the proxy', () => {
  expect(features.filter(({ hooks }) => hooks?.uninstallBeforePods).map(({ name }) => name)).toEqual([
    'fencing',
    'load-balancer',
    'bgp',
    'ingress',
  ])
})

test('features add subcommands only to commands that exist', () => {
  for (const group of features.flatMap(({ subcommands = {} }) => Object.keys(subcommands)))
    expect(commandTable.map(({ name }) => name)).toContain(group)
})

test('features add rows to the status only if the agent reports their fields', async () => {
  const hooks = await loadHooks(features, 'statusRows')
  const rowNames = (fields: object) =>
    statusText({ parts: [], ...fields } as unknown as NodeStatus, hooks).match(/(?<=\n {2})\w+/g)
  expect(rowNames({})).toBeNull()
  expect(rowNames({ lock: { state: 'encrypting' }, snapshots: {}, autonomy: { state: 'waiting' } })).toEqual([
    'disk',
    'backups',
    'autonomy',
  ])
})
