import type { Requeue } from '../../../../framework/reconciler.ts'
import { namesOf } from '../decision/lineage.ts'
import type { Room } from '../image/image.ts'
import type { VolumeContext } from './volume-context.ts'

/** The free space is checked before a pod that writes at this rate can use it up. */
const writeBytesPerMs = 400_000

/** Watches the free space of a primary's image while pods write, because snapshots hold on to overwritten data. */
export class RoomGuard {
  room: Room = 'enough'
  readonly #context: VolumeContext

  constructor(context: VolumeContext) {
    this.#context = context
  }

  /** Returns when to measure again. */
  async measure(): Promise<Requeue> {
    const { held } = this.#context
    const isWritten = held.seal === undefined && held.users().some(({ isWriter }) => isWriter)
    this.room = isWritten && held.volume.status.copies.length > 0 ? await held.image.room() : 'enough'
    return Math.max(isWritten ? 250 : 5000, (await held.image.usage()).spareBytes / writeBytesPerMs)
  }

  /** Deletes every version. No sender may be running. */
  async dropAll(): Promise<void> {
    await this.#context.store.edit(async (ledger, image) => {
      // Before the ledger is written, for which there may be no room.
      for (const name of namesOf(ledger.versions)) await image.deleteSnapshot(name)
      ledger.versions = []
    })
    this.dropped(this.#context.held.volume.status.copies)
  }

  dropped(nodes: readonly string[]): void {
    const message = `Snapshots were dropped to leave room for the pod, so ${nodes.join(', ')} will get a full copy. If this repeats, free disk space or enlarge the PVC.`
    this.#context.held.event('Warning', 'CopyBaseDropped', message)
  }
}
