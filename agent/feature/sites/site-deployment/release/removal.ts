/** Stops the sites that a stack no longer selects in waves, so that a mistake closes one site and can be taken back. */
import { inOrder, type SiteProgress } from '../shared/kind.ts'
import { defaultDeadlineSeconds, defaultWaveSize, type SiteStackSpec } from '../shared/stack.ts'

type RemovalSpec = Pick<SiteStackSpec, 'firstSites' | 'maxWaveSize' | 'progressDeadlineSeconds' | 'paused'>

interface InstalledSite {
  readonly site: string
  readonly isRunning: boolean
  readonly stoppedMs: number | undefined
  stop(): Promise<void>
  stopProgress(): SiteProgress
}

interface Removal {
  sites: SiteProgress[]
  /** When the next wave is due. */
  nextAtMs?: number
}

/** Each wave of a removal is twice as large as the one before. Pure. */
export function waveSize(stopTimesMs: number[], pauseMs: number, maxSize: number, nowMs: number): number {
  const lastMs = Math.max(...stopTimesMs)
  if (nowMs < lastMs + pauseMs) return 0
  if (nowMs >= lastMs + 2 * pauseMs) return 1
  return Math.min(maxSize, 2 * stopTimesMs.filter((atMs) => atMs > lastMs - pauseMs / 2).length)
}

/** @param spec empty for a deleted stack */
export async function stopInWaves(
  places: readonly InstalledSite[],
  spec: RemovalSpec,
  nowMs: number,
): Promise<Removal> {
  const { firstSites = [], maxWaveSize = defaultWaveSize, progressDeadlineSeconds = defaultDeadlineSeconds } = spec
  const pauseMs = progressDeadlineSeconds * 1000
  const running = inOrder(firstSites, places).filter(({ isRunning }) => isRunning)
  const stopTimesMs = places.flatMap(({ stoppedMs }) => stoppedMs ?? [])
  const size = spec.paused ? 0 : waveSize(stopTimesMs, pauseMs, maxWaveSize, nowMs)
  const waiting = running.slice(size)
  for (const place of spec.paused ? [] : places) if (!waiting.includes(place)) await place.stop()
  const message = 'it still runs, and stops in a later wave unless you select it again'
  const sites = places.map((place) => ({
    ...place.stopProgress(),
    ...(waiting.includes(place) && { phase: 'Stopping' as const, message }),
  }))
  if (waiting.length === 0 || spec.paused) return { sites }
  return { sites, nextAtMs: (size > 0 ? nowMs : Math.max(...stopTimesMs)) + pauseMs }
}
