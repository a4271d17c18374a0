import { expect, test } from 'bun:test'
import { withCappedNode } from './capped-node.ts'
import { times } from './mutation.ts'
import { failuresOf } from './trial.ts'

const firstSeed = Number(process.env.SEED ?? 1)

test('a node with 1 GB survives the extreme objects of 30 seeds, and each works or says why not', async () => {
  await withCappedNode(async (node) =>
    expect(
      await failuresOf(
        node,
        times(30, (at) => firstSeed + at),
      ),
    ).toEqual([]),
  )
}, 1800_000)
