import { afterAll, expect, test } from 'bun:test'
import { systemClock as clock } from '../../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../mesh/store/test/memory.ts'
import { startLocalApi } from '../../local/local-api.ts'
import { edgeLabel } from '../../object/edge-node.ts'
import { boundSiteLabel, boundSiteOf, siteLabel } from '../../object/site.ts'
import { namespaces, nodes, pods } from '../../schema/generated/resources.ts'
import type { Pod, PodSpec } from '../../schema/generated/types/core-v1.ts'

const api = await startLocalApi({ store: new MemoryStore({ clock }), clock, log, peer: 'a' })
afterAll(() => api.stop())
const client = api.client('alice')
for (const name of ['shop', 'office'])
  await client.resource(nodes).create({ metadata: { name: `${name}-1`, labels: { [siteLabel]: name } } })

const pod = (name: string, spec: Partial<PodSpec> = {}): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { containers: [{ name: 'main', image: 'till' }], ...spec },
})
const label = (name: string, labels: object) =>
  client.resource(namespaces).patch(name, { metadata: { labels } }, { type: 'merge' })

test('pods of a bound namespace select its site, and cannot name a place outside it', async () => {
  await client.resource(namespaces).create({ metadata: { name: 'till', labels: { [siteLabel]: 'shop' } } })
  const stored = client.resource(pods, 'till')
  const apply = () =>
    stored.patch('a', pod('a', { nodeSelector: { disk: 'ssd' } }), { type: 'apply', fieldManager: 'helm' })
  const spec = { nodeSelector: { disk: 'ssd', [siteLabel]: 'shop' }, tolerations: [{ key: edgeLabel }] }
  expect(await apply()).toMatchObject({ spec })
  expect(await apply()).toMatchObject({ spec })
  await stored.create(pod('b', { nodeName: 'shop-1' }))
  await expect(stored.create(pod('c', { nodeName: 'office-1' }))).rejects.toThrow('has no node office-1')
  await expect(stored.create(pod('c', { nodeSelector: { [siteLabel]: 'office' } }))).rejects.toThrow('another site')
})

test('a pod from before the binding can still be changed, and only the site label ends a binding', async () => {
  await client.resource(namespaces).create({ metadata: { name: 'old' } })
  const stored = client.resource(pods, 'old')
  await stored.create(pod('a'))
  await label('old', { [siteLabel]: 'shop' })
  await stored.patch('a', { metadata: { labels: { a: 'b' } } }, { type: 'merge' })
  expect(boundSiteOf(await label('old', { [boundSiteLabel]: null }))).toBe('shop')
  expect((await label('old', { [siteLabel]: null })).metadata!.labels).not.toContainKey(boundSiteLabel)
  expect((await stored.create(pod('b'))).spec!.nodeSelector).toBeUndefined()
})
