import { expect, test } from 'bun:test'
import { withCappedNode } from './capped-node.ts'
import { failuresOf } from './trial.ts'

test('a node with 1 GB survives extreme objects, and each works or says why not', async () => {
  await withCappedNode(async (node) => expect(await failuresOf(node, [1, 2])).toEqual([]))
}, 600_000)
