import type { VolumeTrash } from './trash.ts'
import type { PurgeReason, TrashedVolume } from './trash-policy.ts'

/** The trashes of a node's volume directories. Each has its own, because a rename cannot cross file systems. */
export class NodeTrash {
  /** @param all the default directory's trash comes first */
  constructor(readonly all: VolumeTrash[]) {}

  list(): TrashedVolume[] {
    return this.all.flatMap((trash, index) => trash.list().map((one) => ({ ...one, id: one.id + this.#suffix(index) })))
  }

  /** The trash for an ID from `list`, and the ID within that trash. */
  locate(listedId: string): { trash: VolumeTrash; id: string } {
    const index = this.all.findLastIndex((_, index) => listedId.endsWith(this.#suffix(index)))
    return { trash: this.all[index]!, id: listedId.slice(0, listedId.length - this.#suffix(index).length) }
  }

  get purgedCounts(): Record<PurgeReason, number> {
    const sums = { ...this.all[0]!.purgedCounts }
    for (const { purgedCounts } of this.all.slice(1))
      for (const reason of Object.keys(sums) as PurgeReason[]) sums[reason] += purgedCounts[reason]
    return sums
  }

  /** A volume that was restored to another directory can be in two trashes. */
  #suffix(index: number): string {
    return index === 0 ? '' : `.d${Bun.hash.crc32(this.all[index]!.directory).toString(36)}`
  }
}
