import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { dataDirectoryAt } from '../../framework/data-directory.ts'
import { checkedOptions } from './node-settings.ts'
import { assertFitsRole, plannedStart } from './planned-start.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-planned-'))
afterAll(() => rmSync(root, { recursive: true }))

test.each([
  ['replica-dir', '/mnt/fast'],
  ['storage-network', '192.168.50.0/24'],
])('only an edge node refuses --%s', async (key, value) => {
  const directory = dataDirectoryAt(join(root, key))
  const check = (settings: Record<string, string>) =>
    assertFitsRole(checkedOptions([], new Map(Object.entries({ 'data-dir': directory.root, ...settings }))))
  await check({ [key]: value })
  await Bun.write(directory.roster, '{}')
  await check({})
  await expect(check({ [key]: value })).rejects.toThrow(`--${key} has no effect on an edge node`)
})

test('--replace without a token creates no cluster', async () => {
  const options = checkedOptions([], new Map([['data-dir', join(root, 'replacement')]]))
  await expect(plannedStart({ ...options, join: { ...options.join, replace: true } })).rejects.toThrow('second cluster')
})
