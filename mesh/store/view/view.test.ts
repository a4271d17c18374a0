import { expect, test } from 'bun:test'
import { failureOf } from '../../../test/lab/failure.ts'
import { silentLogger } from '../../logger/logger.ts'
import { maxRecentIds } from '../recent-ids.ts'
import { State } from '../state.ts'
import type { Transaction } from '../store.ts'
import { put } from '../test/put.ts'
import { recentIdOf } from './batch.ts'
import { View } from './view.ts'

function apply(view: View, transactions: (Transaction | undefined)[]) {
  const state = new State()
  for (const [address, transaction] of transactions.entries()) {
    const timeMs = transaction ? 1e12 : 0
    view.batch.record(
      { address, timeMs, sizeBytes: 10, transaction, applied: state.apply(timeMs, 1, transaction) },
      state,
    )
  }
  return view.advance({ applied: transactions.length, revision: state.revision, timeMs: 1e12, term: 1 })
}

test('the view is not written if the blocks that it refers to cannot be made durable', async () => {
  const view = await View.open(':memory:', silentLogger, () => Promise.reject(new Error('disk full')))
  await apply(view, [put('a', '1')])
  expect(await failureOf(view.flush())).toMatchObject({ message: 'disk full' })
  expect((await view.position()).applied).toBe(0)
  await view.close()
})

test('the view remembers the same transactions as the state, whatever the size of its batches', async () => {
  const view = await View.open(':memory:', silentLogger)
  const ids = []
  for (const count of [5, maxRecentIds + 100, 7]) {
    const transactions = Array.from({ length: count }, () => put('a', '1'))
    ids.push(...transactions.map(({ id }) => id))
    await apply(view, transactions)
    await view.flush()
    expect((await view.recent()).map((row) => recentIdOf(row).id)).toEqual(ids.slice(-maxRecentIds))
  }
  await view.close()
})

test("the history begins with the first change, not with Raft's own first entry, before and after a write", async () => {
  const view = await View.open(':memory:', silentLogger)
  try {
    await apply(view, [undefined, put('a', '1')])
    expect((await view.kept()).sinceMs).toBe(1e12)
    await view.flush()
    expect((await view.kept()).sinceMs).toBe(1e12)
  } finally {
    await view.close()
  }
})
