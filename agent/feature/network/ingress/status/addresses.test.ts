import { expect, test } from 'bun:test'
import { edgeLabel } from '../../../../../api/object/edge-node.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { stateAnnotation } from '../../../../network/ownership/ingress-state.ts'
import type { Objects } from '../model/plan-input.ts'
import { Proxies } from './addresses.ts'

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
