import { StoreError } from '../../../mesh/store/store.ts'
import type { Registry } from '../registry.ts'

/**
 * Called when there is no quorum and a read is served from this node's cache, with the time since the last update.
 * That is undefined if there has been no update since the node started.
 */
export type OnStaleRead = (ageMs: number | undefined) => void

/** Who reads again this soon after no majority answered waits a moment only. */
const memoryMs = 10_000
const momentMs = 200

/** When no majority answered last. */
const unansweredMs = new WeakMap<Registry, number>()

/**
 * Brings the cache up to date with everything that was committed before the call. Without a quorum it calls `behind`
 * and leaves the cache as it is, or throws StoreError if `behind` is absent.
 */
export async function readNewest(registry: Registry, behind?: OnStaleRead): Promise<void> {
  if (!behind) {
    await registry.refresh()
    return
  }
  const { clock, cache } = registry
  const lastMs = unansweredMs.get(registry) ?? Number.NEGATIVE_INFINITY
  const isPatient = clock.monotonicMs() - lastMs > memoryMs
  const answer = isAnswered(registry)
  const isNewest = await (isPatient ? answer : Promise.race([answer, Bun.sleep(momentMs).then(() => false)]))
  if (!isNewest) behind(cache.newestMs > 0 ? Math.max(0, clock.nowMs() - cache.newestMs) : undefined)
}

async function isAnswered(registry: Registry): Promise<boolean> {
  try {
    await registry.refresh()
    unansweredMs.delete(registry)
    return true
  } catch (error) {
    if (!(error instanceof StoreError) || error.code !== 'NoQuorum') throw error
    unansweredMs.set(registry, registry.clock.monotonicMs())
    return false
  }
}
