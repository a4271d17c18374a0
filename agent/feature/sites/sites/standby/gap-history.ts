import type { Warning } from '../../../../framework/warning.ts'
import type { StandbyGap } from '../check/finding.ts'
import { standbyNotReady, standbyUnknown } from './warnings.ts'

/** A rollout, a reboot or the first copy of a small volume ends sooner. */
const warnAfterMs = 5 * 60_000
/** A gap is not seen while its pod is being replaced. */
const clearAfterMs = 90_000

/** Turns repeated observations into one steady warning. Pure. */
export class GapHistory {
  readonly #seen = new Map<string, { gap: StandbyGap; firstMs: number; lastMs: number }>()
  #failure: { error: string; firstMs: number; lastMs: number } | undefined

  /** A failed check clears no gap. */
  observeFailure(error: string, nowMs: number): void {
    this.#failure = { error, firstMs: this.#failure?.firstMs ?? nowMs, lastMs: nowMs }
  }

  observe(gaps: readonly StandbyGap[], nowMs: number): void {
    this.#failure = undefined
    for (const gap of gaps) {
      const key = `${gap.code} ${gap.subject}`
      this.#seen.set(key, { gap, firstMs: this.#seen.get(key)?.firstMs ?? nowMs, lastMs: nowMs })
    }
    for (const [key, { firstMs, lastMs }] of this.#seen)
      if (nowMs - lastMs > (lastMs - firstMs < warnAfterMs ? 0 : clearAfterMs)) this.#seen.delete(key)
  }

  get warnings(): Warning[] {
    const [oldest, ...others] = this.#seen.values().filter(({ firstMs, lastMs }) => lastMs - firstMs >= warnAfterMs)
    if (oldest) return [standbyNotReady(oldest.gap, others.length)]
    const failure = this.#failure
    return failure && failure.lastMs - failure.firstMs >= warnAfterMs ? [standbyUnknown(failure.error)] : []
  }
}
