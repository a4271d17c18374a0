import { expect, test } from 'bun:test'
import { maxBatchRequests, WriteBatches } from './write-batches.ts'

async function drainMicrotasks(): Promise<void> {
  for (let count = 0; count < 10; count++) await undefined
}

test('writes of one turn take each step together, in order of arrival', async () => {
  const batches = new WriteBatches()
  const steps: string[] = []
  const write = async (name: string): Promise<void> => {
    await batches.join()
    steps.push(`decode ${name}`)
    await undefined
    steps.push(`validate ${name}`)
  }
  const first = write('a')
  await drainMicrotasks()
  await Promise.all([first, write('b')])
  await write('c')
  expect(steps).toEqual(['decode a', 'decode b', 'validate a', 'validate b', 'decode c', 'validate c'])
})

test('a full batch starts at once, and the next write begins another', async () => {
  const batches = new WriteBatches()
  let started = 0
  const writes = Array.from({ length: maxBatchRequests + 1 }, () => batches.join().then(() => started++))
  await drainMicrotasks()
  expect(started).toBe(maxBatchRequests)
  await Promise.all(writes)
})
