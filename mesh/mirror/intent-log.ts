/** The primary's write intents. Outside the marked regions, both disks have the same durable content. */
import { batched } from './batched.ts'
import { type Range, regionCount, regionsOf } from './geometry.ts'
import { RegionSet } from './region-set.ts'
import type { Replica } from './replica.ts'

export class IntentLog {
  readonly #replica: Replica
  readonly #aheadRegions: number
  /** The regions of each task that has not ended. */
  readonly #running = new Set<number[]>()
  readonly #save = batched(() => this.#write())
  /** Marked on disk, and in every write of the bitmap that is under way. */
  #marked: RegionSet
  /** To be marked by the next write of the bitmap. */
  #wanted: RegionSet
  /** Regions with a task that was running at any time since the last sweep. */
  #recent: RegionSet
  /** The regions that the latest resync has yet to compare. */
  #pinned: RegionSet

  constructor(replica: Replica, aheadRegions: number) {
    this.#replica = replica
    this.#aheadRegions = aheadRegions
    this.#marked = replica.intentsAtOpen
    this.#wanted = this.#empty()
    this.#recent = this.#empty()
    this.#pinned = this.#empty()
  }

  /** A snapshot: later changes of the log do not affect it. */
  get marked(): RegionSet {
    return this.#marked
  }

  /** Runs `change` once its regions are marked on disk, and keeps them marked meanwhile. */
  announce(range: Range, change: () => Promise<void>): Promise<void> {
    const regions = regionsOf(this.#replica.geometry, range)
    return this.withoutSweeping(regions, async () => {
      if (!regions.every((region) => this.#marked.has(region))) {
        for (const region of [...regions, ...this.#ahead(regions)]) this.#wanted.add(region)
        await this.#save()
      }
      await change()
    })
  }

  /** No sweep unmarks these regions while the task runs, and neither does the first sweep after it. */
  async withoutSweeping<T>(regions: number[], task: () => Promise<T>): Promise<T> {
    for (const region of regions) this.#recent.add(region)
    this.#running.add(regions)
    try {
      return await task()
    } finally {
      this.#running.delete(regions)
    }
  }

  /** Resolves when the regions are marked on disk. */
  async mark(regions: RegionSet): Promise<void> {
    if (this.#marked.union(regions).equals(this.#marked)) return
    this.#wanted = this.#wanted.union(regions)
    await this.#save()
  }

  /** No sweep unmarks these regions until each is passed to `unpin`. Replaces the previous pins. */
  pin(regions: number[]): { unpin(region: number): void } {
    const pinned = this.#empty()
    for (const region of regions) pinned.add(region)
    this.#pinned = pinned
    return {
      unpin: (region) => {
        pinned.delete(region)
        this.#recent.add(region)
      },
    }
  }

  /** Call it before the image grows. */
  enlarge(regionCount: number): void {
    this.#marked = this.#marked.enlarged(regionCount)
    this.#wanted = this.#wanted.enlarged(regionCount)
    this.#recent = this.#recent.enlarged(regionCount)
  }

  /** Unmarks the regions without a change since the last sweep. Both disks must have everything before that sweep. */
  async sweep(): Promise<void> {
    const before = this.#marked
    this.#marked = before.intersection(this.#recent.union(this.#pinned))
    this.#recent = this.#empty()
    for (const regions of this.#running) for (const region of regions) this.#recent.add(region)
    if (!this.#marked.equals(before)) await this.#save()
  }

  /** A sequential writer would otherwise wait for a sync at the start of each region. */
  #ahead(regions: number[]): number[] {
    if (!this.#recent.has(regions[0]! - 1)) return []
    const next = regions.at(-1)! + 1
    const length = Math.min(this.#aheadRegions, regionCount(this.#replica.geometry) - next)
    return Array.from({ length }, (_, index) => next + index)
  }

  async #write(): Promise<void> {
    const added = this.#wanted
    this.#wanted = this.#empty()
    await this.#replica.saveIntents(this.#marked.union(added))
    this.#marked = this.#marked.union(added)
  }

  #empty(): RegionSet {
    return RegionSet.empty(this.#marked.bytes.length * 8)
  }
}
