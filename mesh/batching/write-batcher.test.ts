import { expect, test } from 'bun:test'
import { WriteBatcher } from './write-batcher.ts'

/** Counts what each write took. */
function batcher(): { gathering: WriteBatcher; writes: number[]; add(bytes: number): void } {
  const writes: number[] = []
  let added = 0
  const batcher = new WriteBatcher({
    largeBytes: 100,
    write: async () => {
      writes.push(added)
      added = 0
    },
  })
  const add = (bytes: number) => {
    added++
    batcher.add(bytes)
  }
  return { gathering: batcher, writes, add }
}

test('little waits for more, until somebody wants it', async () => {
  const { gathering: some, writes, add } = batcher()
  for (let count = 0; count < 5; count++) add(10)
  await new Promise((resolve) => setImmediate(resolve))
  expect(writes).toEqual([])
  await some.flush()
  expect(writes).toEqual([5])
  expect(some.waitingBytes).toBe(0)
})

test('much does not wait', async () => {
  const { gathering: some, writes, add } = batcher()
  add(60)
  add(60)
  await new Promise((resolve) => setImmediate(resolve))
  expect(writes).toEqual([2])
  expect(some.waitingBytes).toBe(0)
})

test('a write that failed is told to all who wait for one', async () => {
  const some = new WriteBatcher({ largeBytes: 0, write: () => Promise.reject(new Error('disk full')) })
  some.add(1)
  for (let count = 0; count < 2; count++) {
    expect(await some.flush().catch((error: Error) => error.message)).toBe('disk full')
  }
})
