import { expect, test } from 'bun:test'
import { edgeLabel } from '../../../../../api/object/edge-node.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { stateAnnotation } from '../../../../network/ownership/ingress-state.ts'
import type { Objects } from '../model/plan-input.ts'
import { Proxies } from './addresses.ts'
import { whyUnserved } from './unserved.ts'

const node = (address: string, state: object, labels = {}): Node => ({
  metadata: { labels, annotations: { [stateAnnotation]: JSON.stringify(state) } },
  status: { addresses: [{ type: 'ExternalIP', address }], conditions: [{ type: 'Ready', status: 'True' }] },
})

test("an edge node's report changes no route's status", () => {
  const edge = node('192.0.2.2', { ports: [80, 443], taken: [{ port: 80, by: 'a program' }] }, { [edgeLabel]: 'true' })
  const objects = { list: () => [node('192.0.2.1', { ports: [80] }), edge], get: () => undefined }
  const proxies = new Proxies(objects as unknown as Objects)
  expect([proxies.addresses([80, 443]), proxies.obstacle(80)]).toEqual([['192.0.2.1'], undefined])
})

test('the last report of a proxy that is down does not count', () => {
  const down = node('192.0.2.1', { ports: [80] })
  down.metadata!.annotations!['skein.local/capabilities'] = 'ingress=failed'
  expect(new Proxies({ list: () => [down], get: () => undefined } as unknown as Objects).serves(80)).toBe(false)
  expect(whyUnserved([down], 'shop', [])[0]).toContain('the feature ingress is down')
})

test('a pool address among edge nodes serves only their namespaces', () => {
  const annotations = {
    'skein.local/capabilities': 'ingress=ok,load-balancer=ok',
    'skein.local/networks': '10.0.0.0/24',
    'skein.local/ingress-namespaces': 'shop',
  }
  const nodes = [node('192.0.2.1', {}), { metadata: { name: 'till', labels: { [edgeLabel]: 'true' }, annotations } }]
  expect(whyUnserved(nodes, 'shop', ['10.0.0.9'])).toEqual([])
  expect(whyUnserved(nodes, 'wiki', ['10.0.0.9'])[0]).toStartWith('no node serves it at 10.0.0.9: add wiki')
})
