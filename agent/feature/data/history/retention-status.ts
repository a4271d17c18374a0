import type { RetainedHistory } from '../../../../mesh/store/replicated/retention.ts'

const minPauseMs = 10_000
const patienceMs = 200

/**
 * Caches the size of the history for the status. Counting scans all of it, so it may use a thousandth of the time, and
 * callers in between get the last count.
 */
export function keptHistory(count: () => Promise<RetainedHistory>): () => Promise<RetainedHistory | undefined> {
  let last: RetainedHistory | undefined
  let dueMs = 0
  const recount = async () => {
    const beginMs = performance.now()
    dueMs = Number.POSITIVE_INFINITY
    // A stopped store is reported by its own health check.
    last = await count().catch(() => undefined)
    dueMs = beginMs + Math.max(minPauseMs, 1000 * (performance.now() - beginMs))
  }
  return async () => {
    if (performance.now() >= dueMs) await Promise.race([recount(), Bun.sleep(patienceMs)])
    return last
  }
}
