import { expect, test } from 'bun:test'
import { silentEdgesAnnotation } from '../../../../../api/object/edge-node.ts'
import { siteLabel } from '../../../../../api/object/site.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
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
