/** What must hold for the disks after every step of the simulation. */
import type { SimulatedDisk } from './disk.ts'
import type { Promises } from './promises.ts'
import { durableHeader, durableImage, type Server } from './server.ts'

/** The Volume object. It changes atomically, as by compare-and-swap. */
export interface Volume {
  primary: Server
  /** The primary's disk. A server with another disk stands for a third server. */
  disk: SimulatedDisk
  epoch: number
  /** No other image has been the primary since this epoch. */
  firstEpoch: number
  isStandbyCurrent: boolean
  outdatedCount: number
  sizeBytes: number
}

/** Whether this server's disk must have every flushed write. */
function isPromotable(server: Server, volume: Volume): boolean {
  const [recorded, own] = [durableHeader(volume.disk)!, durableHeader(server.disk)!]
  if (server === volume.primary) return !own.isOutdated
  // The role returns to this server if the recorded primary refuses it.
  if (recorded.isOutdated || (volume.isStandbyCurrent && !own.isOutdated)) return true
  // A primary that is not alone may report this standby as in sync at any time, and will not tell it that it is behind.
  return !recorded.isAlone && recorded.peerId === own.imageId && own.peerId === recorded.imageId
}

export class Invariants {
  /** What the latest check of each disk depended on. Without this, the checks would take most of the time. */
  readonly #verified = new Map<Server, unknown[]>()
  readonly #epochs = new Map<SimulatedDisk, number>()

  assert(server: Server, volume: Volume, promises: Promises | undefined): void {
    const { image, metadata } = server.disk
    if (image.hasConcurrentSyncs || metadata.hasConcurrentSyncs) throw new Error('two syncs of one file overlap')
    const header = durableHeader(server.disk)
    if (!header || header.epoch < (this.#epochs.get(server.disk) ?? 0))
      throw new Error('an image has forgotten its epoch')
    this.#epochs.set(server.disk, header.epoch)
    if (!promises || !isPromotable(server, volume)) return
    const state = [image, image.calls.write, header, promises, promises.flushCount, promises.sizeBytes]
    if (this.#verified.get(server)?.every((part, index) => part === state[index])) return
    this.#verified.set(server, state)
    // This covers every state that a power cut could leave now.
    promises.assertImage('a promotable disk', durableImage(server.disk))
    for (const { offset, bytes } of image.unflushed) promises.assertKept('a promotable cache', offset, bytes)
  }
}
