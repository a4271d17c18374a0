/** Keeps the warning about this server's standby current. It contacts only the servers of its own site. */
import type { Warning } from '../../../../framework/warning.ts'
import type { StandbyGap } from '../check/finding.ts'
import { isReady } from '../check/readiness.ts'
import { serversOf } from '../check/scenario.ts'
import { standbyGaps } from '../check/standby.ts'
import { readFacts, type Sources, withResponses } from '../read-facts.ts'
import { standbyNotReady } from '../warnings.ts'

/** A rollout, a reboot or the first copy of a small volume ends sooner. */
const warnAfterMs = 5 * 60_000
/** A gap is not seen while its pod is being replaced. */
const clearAfterMs = 90_000

/** Leaves out what follows from an absent server or a cut, because those are incidents already. */
export async function ownGaps(sources: Sources, site: string, self: string, isCut: boolean): Promise<StandbyGap[]> {
  const { facts } = await readFacts(sources, { site })
  if (!serversOf(site, facts).every(isReady)) return []
  const gaps = standbyGaps(site, await withResponses(sources, facts, site)) ?? []
  return gaps.filter(({ node, code }) => node === self && !(isCut && code === 'vote-unavailable'))
}

/** Turns repeated observations into one steady warning. Pure. */
export class GapHistory {
  readonly #seen = new Map<string, { gap: StandbyGap; firstMs: number; lastMs: number }>()

  observe(gaps: readonly StandbyGap[], nowMs: number): void {
    for (const gap of gaps) {
      const key = `${gap.code} ${gap.subject}`
      this.#seen.set(key, { gap, firstMs: this.#seen.get(key)?.firstMs ?? nowMs, lastMs: nowMs })
    }
    for (const [key, { firstMs, lastMs }] of this.#seen)
      if (nowMs - lastMs > (lastMs - firstMs < warnAfterMs ? 0 : clearAfterMs)) this.#seen.delete(key)
  }

  get warnings(): Warning[] {
    const [oldest, ...others] = this.#seen.values().filter(({ firstMs, lastMs }) => lastMs - firstMs >= warnAfterMs)
    return oldest ? [standbyNotReady(oldest.gap, others.length)] : []
  }
}
