import { Backoff } from '../../../mesh/clock/backoff.ts'
import { within } from '../../../mesh/clock/deadline.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { Reconciler } from '../reconciler.ts'
import type { InactiveFeature } from '../status.ts'
import type { Warning } from '../warning.ts'
import { featureFailed } from '../warnings.ts'

export const startTimes = {
  /** After this time, the features that do not need a slow one start without it. */
  turnMs: 10_000,
  /** A start that takes longer counts as failed, but continues. */
  overdueMs: 120_000,
  /** Then it is cancelled. The next attempt waits for its end, because two attempts would share ports and files. */
  cancelMs: 600_000,
  retry: { firstMs: 1000, maxMs: 60_000 },
}

export interface OptionalFeature {
  name: string
  needs: readonly string[]
  start(cancelled: AbortSignal): Promise<void>
  /** Delays the first attempt. The feature counts as failed until then. */
  hold?: { reason: string; durationMs: number }
}

interface Entry extends OptionalFeature {
  backoff: Backoff
  /** By `performance.now()`. */
  dueMs: number
  attempt?: Promise<void>
  failure?: string
}

/** Starts optional features in their order, and retries those that fail. It has no timer once all of them run. */
export class OptionalFeatures {
  /** The features that do not run yet. */
  readonly #pending = new Map<string, Entry>()
  readonly #log: Logger
  readonly #changed: () => void
  readonly #retries = new Reconciler({
    reconcile: async () => {
      for (const entry of this.#pending.values()) await this.#takeTurn(entry)
    },
    failed: ({ message }) => this.#log.error('features were not started; trying again', { error: message }),
    retry: startTimes.retry,
  })

  constructor(log: Logger, changed: () => void) {
    this.#log = log
    this.#changed = changed
  }

  /** Resolves when the next feature may start. */
  add(feature: OptionalFeature): Promise<void> {
    const { name, hold } = feature
    const dueMs = hold ? performance.now() + hold.durationMs : 0
    const entry = { ...feature, backoff: new Backoff(startTimes.retry), dueMs, failure: hold?.reason }
    this.#pending.set(name, entry)
    return this.#takeTurn(entry)
  }

  get inactive(): InactiveFeature[] {
    const causes = new Map<string, string>()
    return [...this.#pending.values()].map(({ name, needs, failure }) => {
      const cause = needs.map((needed) => causes.get(needed)).find(Boolean)
      if (cause === undefined && failure === undefined) return { name, state: 'starting', message: '' }
      causes.set(name, cause ?? name)
      return cause
        ? { name, state: 'blocked', message: `it needs ${cause}`, cause }
        : { name, state: 'failed', message: failure! }
    })
  }

  /** No attempt starts from now on. Resolves when the current attempts have ended. */
  async stop(): Promise<void> {
    void this.#retries.stop()
    await Promise.all([...this.#pending.values()].map(({ attempt }) => attempt))
  }

  async #takeTurn(entry: Entry): Promise<void> {
    if (this.#retries.isStopped || entry.attempt || entry.needs.some((name) => this.#pending.has(name))) return
    const waitMs = entry.dueMs - performance.now()
    if (waitMs > 0) return this.#retries.wakeAfter(waitMs)
    entry.attempt = this.#attempt(entry).then(() => {
      entry.attempt = undefined
      this.#changed()
      if (this.#pending.size > 0) this.#retries.wake()
    })
    await within(startTimes.turnMs, entry.attempt, () => new Error('slow')).catch(() =>
      this.#log.info('a feature is slow to start; continuing with the others', { feature: entry.name }),
    )
  }

  async #attempt(entry: Entry): Promise<void> {
    const { overdueMs, cancelMs } = startTimes
    const cancel = new AbortController()
    const overdue = new Error(`it has not started within ${overdueMs / 1000} s`)
    const timers = [
      setTimeout(() => this.#fail(entry, overdue), overdueMs).unref(),
      setTimeout(() => cancel.abort(overdue), cancelMs).unref(),
    ]
    try {
      await entry.start(cancel.signal)
      this.#pending.delete(entry.name)
      if (entry.failure !== undefined) this.#log.info('a failed feature has started', { feature: entry.name })
    } catch (error) {
      cancel.abort(error)
      entry.dueMs = performance.now() + entry.backoff.nextMs()
      this.#fail(entry, error)
    } finally {
      for (const timer of timers) clearTimeout(timer)
    }
  }

  #fail(entry: Entry, error: unknown): void {
    const message = error instanceof Error ? error.message : String(error)
    if (this.#retries.isStopped || message === entry.failure) return
    entry.failure = message
    this.#log.error('a feature cannot start; the node runs without it', { feature: entry.name, error: message })
    this.#changed()
  }
}

/** One warning for each cause, however many features it keeps from running. */
export function inactivityWarnings(inactive: readonly InactiveFeature[]): Warning[] {
  const failed = inactive.filter(({ state }) => state === 'failed')
  return [...Map.groupBy(failed, ({ message }) => message)].map(([message, group]) => {
    const affected = inactive.filter(({ name, cause = name }) => group.some((one) => one.name === cause))
    const [first, ...others] = affected.map(({ name }) => name)
    return featureFailed(first!, message, others)
  })
}
