/** Checks a volume's regions in the background, at a pace that leaves the disks and the CPU to the pods. */
import { regionCount } from '../geometry.ts'
import type { Primary } from '../primary.ts'
import type { CheckStatus } from './control.ts'
import { sleep } from './event-loop.ts'

export const sweepEveryMs = 5000
/** The pause after a region, as a multiple of the time that it took. */
const pauseFactor = 4
/** Regions that were being written get a second chance when sweeps have had the time to unmark them. */
const revisitAfterMs = 3 * sweepEveryMs

export class PacedCheck {
  readonly status: CheckStatus
  readonly #primary: Primary
  readonly #onChange: () => void
  #isCancelled = false

  constructor(primary: Primary, start: Omit<CheckStatus, 'regions'>, onChange: () => void) {
    const regions = regionCount(primary.status.header.geometry)
    this.status = { ...start, nextRegion: Math.min(start.nextRegion, regions), regions }
    this.#primary = primary
    this.#onChange = onChange
    void this.#run()
  }

  get isRunning(): boolean {
    return this.status.nextRegion < this.status.regions
  }

  cancel(): void {
    this.#isCancelled = true
  }

  async #run(): Promise<void> {
    const { status } = this
    const { regionBytes } = this.#primary.status.header.geometry
    const busy: number[] = []
    for (let region = status.nextRegion; region < status.regions && !this.#isCancelled; region++) {
      // Most of a sparse image is holes, which no disk can damage.
      const offset = region * regionBytes
      if ((await this.#primary.nextData(offset).catch(() => offset)) >= offset + regionBytes) continue
      status.nextRegion = region
      this.#onChange()
      if (!(await this.#visit(region))) busy.push(region)
    }
    if (busy.length > 0) await sleep(revisitAfterMs)
    for (const region of busy) await this.#visit(region)
    if (this.#isCancelled) return
    status.nextRegion = status.regions
    this.#onChange()
  }

  /** Returns false if the region is being written. */
  async #visit(region: number): Promise<boolean> {
    while (!this.#isCancelled) {
      if (this.#primary.status.standby !== 'in-sync') {
        await this.#primary.nextChange()
        continue
      }
      const startMs = performance.now()
      const verdict = await this.#primary.check(region).catch(() => undefined)
      if (verdict === 'primary-repaired' || verdict === 'standby-repaired') this.status.repairedRegions++
      if (verdict === 'undecided' || verdict === 'both-damaged') this.status.damagedRegions++
      await sleep(pauseFactor * (performance.now() - startMs))
      if (verdict) return verdict !== 'busy'
    }
    return true
  }
}
