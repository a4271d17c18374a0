/**
 * The runtime collects when the program has allocated half of its live heap. With a heap near the memory budget, that is too late
 * for work that copies one large value after another.
 */
import { anonymousBytes, memoryBudget } from './memory-budget.ts'

const largeBytes = 64 * 1024
const checkEveryBytes = 8 * 2 ** 20
const shortShare = 0.8
/** Of the thread's time, at most. */
const collectionShare = 1 / 3

let uncheckedBytes = 0
let nextMs = 0

/** Call it for each value that is copied and soon dropped. It collects the garbage if memory is short. */
export function noteGarbage(bytes: number): void {
  if (bytes < largeBytes) return
  uncheckedBytes += bytes
  if (uncheckedBytes < checkEveryBytes || performance.now() < nextMs) return
  uncheckedBytes = 0
  if (anonymousBytes() < memoryBudget.totalBytes * shortShare) return
  const startMs = performance.now()
  Bun.gc(true)
  nextMs = startMs + (performance.now() - startMs) / collectionShare
}
