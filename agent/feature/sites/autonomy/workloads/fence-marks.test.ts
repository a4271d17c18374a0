import { expect, test } from 'bun:test'
import { edgeLabel } from '../../../../../api/object/edge-node.ts'
import { siteLabel } from '../../../../../api/object/site.ts'
import { Records } from '../../../../../mesh/site-log/records.ts'
import { fenceMarkSteps } from './fence-marks.ts'

test.each<[string, number, object]>([
  ['is a server of the site', 1, { [siteLabel]: 'shop' }],
  ['has moved to another site', 0, { [siteLabel]: 'office' }],
  ['has returned as an edge node', 0, { [siteLabel]: 'shop', [edgeLabel]: 'true' }],
])('a fenced node that %s gets %d marks', (_, count, labels) => {
  const records = new Records([
    { key: 'guards/b', version: 1, value: { hosts: {} } },
    { key: 'fences/b', version: 1, value: { id: 'first', leaseEnded: true, isComplete: true } },
  ])
  const store = { get: () => ({ object: { metadata: { name: 'b', labels } } }) }
  expect([...fenceMarkSteps({ node: 'a', site: 'shop', records, store, nowMs: 0 } as never)]).toHaveLength(count)
})
