import { expect, test } from 'bun:test'
import { DhtNode } from './dht-node.ts'

test('a node that is named again is known once', async () => {
  const host = '127.0.0.1'
  const node = new DhtNode({ host, port: [0, 0], bootstrap: [] })
  const other = new DhtNode({ host, port: [0, 0], bootstrap: [] })
  await Promise.all([node.fullyBootstrapped(), other.fullyBootstrapped()])
  const address = { host, port: other.io.serverSocket!.address().port }
  for (let count = 0; count < 3; count++) node.addNode(address)
  const known = node.toArray({ limit: 10 })
  await Promise.all([node.destroy({ force: true }), other.destroy({ force: true })])
  expect(known).toEqual([address])
})
