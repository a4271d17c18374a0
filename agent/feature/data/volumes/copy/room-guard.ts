import { statfs } from 'node:fs/promises'
import type { Requeue } from '../../../../framework/reconciler.ts'
import { namesOf } from '../decision/lineage.ts'
import { runBtrfs } from './btrfs-stream.ts'
import { type Room, roomOf } from './decisions.ts'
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
    const { bavail, bsize } = await statfs(held.image.dataPath)
    const isWritten = held.seal === undefined && held.users().some(({ isWriter }) => isWriter)
    const [freeBytes, { sizeBytes }] = [bavail * bsize, held.image.record]
    this.room = isWritten ? roomOf(freeBytes, sizeBytes) : 'enough'
    // Between two snapshots, a pod cannot use more new space than the volume's size.
    if (roomOf(freeBytes - sizeBytes, sizeBytes) === 'enough') return undefined
    return Math.max(isWritten ? 250 : 5000, freeBytes / writeBytesPerMs)
  }

  /** Deletes every version. No sender may be running. */
  async dropAll(): Promise<void> {
    await this.#context.store.edit(async (ledger, image) => {
      // Before the ledger is written, for which there may be no room.
      for (const name of namesOf(ledger.versions)) await image.deleteSnapshot(name)
      ledger.versions = []
    })
    await this.dropped(this.#context.held.volume.status.copies)
  }

  async dropped(nodes: readonly string[]): Promise<void> {
    const message = `Snapshots were dropped to leave room for the pod, so ${nodes.join(', ')} will get a full copy. If this repeats, enlarge the PVC.`
    this.#context.held.event('Warning', 'CopyBaseDropped', message)
    await this.reclaim()
  }

  /** Wakes the kernel's cleaner, which would otherwise free deleted snapshots only within 30 s. */
  async reclaim(): Promise<void> {
    await runBtrfs(this.#context.holder.images, 'filesystem', 'sync', this.#context.held.image.dataPath)
  }
}
