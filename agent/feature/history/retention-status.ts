import type { RetainedHistory } from '../../../mesh/store/replicated/retention.ts'

const minPauseMs = 10_000
const patienceMs = 200

/**
 * What the history takes, for a status. Counting is a walk over all of it: that gets a thousandth of the time, and who asks
 * meanwhile gets the last count.
 */
export function keptHistory(count: () => Promise<RetainedHistory>): () => Promise<RetainedHistory | undefined> {
  let last: RetainedHistory | undefined
  let dueMs = 0
  const recount = async () => {
    const beginMs = performance.now()
    dueMs = Number.POSITIVE_INFINITY
    // A store that has stopped says so itself.
    last = await count().catch(() => undefined)
    dueMs = beginMs + Math.max(minPauseMs, 1000 * (performance.now() - beginMs))
  }
  return async () => {
    if (performance.now() >= dueMs) await Promise.race([recount(), Bun.sleep(patienceMs)])
    return last
  }
}
