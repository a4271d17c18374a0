import { expect, test } from 'bun:test'
import { silentEdgesAnnotation } from '../../../../../api/object/edge-node.ts'
import { silentNeighboursOf, siteLabel } from '../../../../../api/object/site.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import stored from '../../../../../test/fixtures/silent-edge-nodes-1.json'
import { EdgeProbes } from './probes.ts'

const nodeIn = (site: string, report = ''): Node => ({
  metadata: { labels: { [siteLabel]: site }, annotations: { [silentEdgesAnnotation]: report } },
})

test.each<[string, string, string[]]>([
  ['is dead', 'shop', ['probe', 'failed', 'probe', 'failed']],
  ['is dead', 'office', []],
  ['responds', 'shop', ['probe']],
  ['has stopped its agent', 'shop', []],
  ['restarts its agent', 'shop', ['probe']],
])('a node that %s is reported twice from the %s', async (state, site, expected) => {
  const events: string[] = []
  let session = state === 'has stopped its agent' ? undefined : { peer: 'key' }
  const probes = new EdgeProbes({
    node: () => nodeIn('shop'),
    session: () => session,
    async responds() {
      events.push('probe')
      if (state === 'restarts its agent') session = { peer: 'key' }
      return state === 'responds'
    },
    failed: () => events.push('failed'),
    monotonicMs: () => 1,
    log: silentLogger,
  })
  for (const before of ['', 'till', '']) await probes.nodeUpdated(nodeIn(site, before), nodeIn(site, 'till'))
  expect(events).toEqual(expected)
})

test('a stored report of the first format has its edge nodes probed, and accuses no full peer', async () => {
  const failed: string[] = []
  const sessions = new Map(['left', 'middle', 'other'].map((peer) => [peer, { peer }]))
  const probes = new EdgeProbes({
    node: () => nodeIn('shop'),
    session: (name) => sessions.get(name),
    responds: async () => false,
    failed: (edge) => failed.push(edge),
    monotonicMs: () => 1,
    log: silentLogger,
  })
  await probes.nodeUpdated(nodeIn('shop'), stored as Node)
  expect(failed).toEqual(['left', 'middle'])
  expect(silentNeighboursOf(stored)).toEqual([])
})
