import { earlyIntervalMs, shortestIntervalMs, wantsEarlyCopies } from './pace.ts'
import type { Sender } from './sender.ts'
import type { Snapshotter } from './snapshotter.ts'
import type { VolumeContext } from './volume-context.ts'

/** Applies `pace.ts` to one primary. */
export class EarlyChecks {
  constructor(
    private readonly context: VolumeContext,
    private readonly snapshotter: Snapshotter,
    private readonly senders: ReadonlyMap<string, Sender>,
  ) {}

  /**
   * 0 if a check is due. Otherwise when to ask again, which is never while only a sender's progress can change the result.
   * @param set the other volumes that would be copied with this volume
   * @param all of this node
   */
  async dueInMs(set: EarlyChecks[], all: EarlyChecks[]): Promise<number> {
    const cycleMs = Math.max(...[this, ...set].map((member) => member.#cycleMs()))
    const busy = all.filter((other) => other !== this && other.#isWanted && other.snapshotter.lastCheck?.hasTaken)
    const { lastCheck } = this.snapshotter
    const waitMs = (lastCheck?.startMs ?? 0) + earlyIntervalMs(cycleMs, busy.length) - performance.now()
    if (waitMs > 0) return waitMs
    return (await this.context.held.image.writtenBytes()) === lastCheck?.writtenBytes ? shortestIntervalMs : 0
  }

  get #isWanted(): boolean {
    const { volume, image } = this.context.held
    return wantsEarlyCopies(volume.spec) && !image.isOnMemoryCard
  }

  /** Infinite while a copy lacks the newest version, or takes no early copies. */
  #cycleMs(): number {
    const { lastCheck } = this.snapshotter
    const { head, primary } = this.context.store.cached
    if (!lastCheck || !this.#isWanted) return Infinity
    const endsMs = [...this.senders].map(([node, sender]) =>
      sender.takesEarlyCopies && primary?.copies[node]?.newest?.name === head?.name ? sender.answeredAtMs : Infinity,
    )
    return Math.max(lastCheck.endMs, ...endsMs) - lastCheck.startMs
  }
}
