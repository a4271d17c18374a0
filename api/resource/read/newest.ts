import { StoreError } from '../../../mesh/store/store.ts'
import type { Registry } from '../registry.ts'

/**
 * Told when no majority of the voters answers, so that what is read is what this node knows: for how long it has heard
 * nothing new.
 */
export type OnStaleRead = (ageMs: number) => void

/** Who reads again this soon after no majority answered waits a moment only. */
const memoryMs = 10_000
const momentMs = 200

/** When no majority answered last. */
const unansweredMs = new WeakMap<Registry, number>()

/**
 * Brings the cache to everything committed before the call. Without a majority it stays as it is, and `behind` is told;
 * who gives none wants nothing older, and gets StoreError.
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
  if (!isNewest) behind(Math.max(0, clock.nowMs() - cache.newestMs))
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
