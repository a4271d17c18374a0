import { modeOf, type VolumeState } from '../../../../../api/object/volume-kind.ts'
import { KeyedMutex } from '../../../../../mesh/concurrency/keyed-mutex.ts'
import type { HeldVolume } from '../holder/plugin.ts'
import type { Image, ImageStore } from '../image/image.ts'
import type { MirrorNote } from './decisions.ts'
import type { Drbd } from './drbd.ts'
import type { Endpoints } from './endpoints.ts'
import type { StoredDisk } from './metadata.ts'
import type { MirrorMessage, MirrorResponse } from './peer-rpc.ts'
import type { DeviceStatus } from './status.ts'

/** What mirrors need of their node. */
export interface MirrorNode {
  name: string
  images: ImageStore
  /** Prepares the host at first use. */
  deviceOf(image: Image): Promise<Drbd>
  /** See `BlockLayer.isMissing`. */
  lacksDrbd(): Promise<boolean>
  readMetadata(image: Image): Promise<StoredDisk>
  ask(node: string, volume: string, message: MirrorMessage): Promise<MirrorResponse>
  /** Throws if the two nodes have no suitable addresses. */
  endpointsTo(node: string, slot: number): Endpoints | Promise<Endpoints>
  /** The storage network that the mirror with this node must use. */
  networkTo?(node: string): string | undefined
  /** Updates the firewall from the notes of all images. */
  guardPorts(): Promise<void>
}

export interface StoredNote extends MirrorNote {
  hasMetadata?: boolean
  /** The generations of discarded metadata. The data still descends from them, although DRBD does not know how. */
  discarded?: string[]
  /** A resync was cut short by a reboot or a disk error, which may have lost blocks that DRBD counts as copied. */
  needsFullResync?: boolean | undefined
  endpoints?: Endpoints | undefined
}

export const noteOf = (image: Image): StoredNote => image.record.notes?.mirror ?? {}

/** One node's half of a mirror: its device and its note on disk, in either role. */
export class Side {
  #drbd: Drbd | undefined
  readonly #mutex = new KeyedMutex()

  constructor(
    readonly node: MirrorNode,
    readonly held: HeldVolume,
  ) {}

  async open(): Promise<void> {
    if (this.#drbd) return
    const drbd = await this.node.deviceOf(this.held.image)
    if (await drbd.isForeign())
      throw new Error(`another program uses ${drbd.path}: remove its DRBD devices from node ${this.node.name}`)
    this.#drbd = drbd
  }

  /** The loop device may go to another image next, and the DRBD device's number with it. */
  close(): void {
    this.#drbd = undefined
  }

  get drbd(): Drbd {
    return this.#drbd ?? this.#throwNotUp()
  }

  /** Undefined while the device is not set up. */
  status(): DeviceStatus | undefined {
    return this.#drbd?.status()
  }

  get device(): DeviceStatus {
    return this.status() ?? this.#throwNotUp()
  }

  get state(): VolumeState {
    return this.held.volume.status
  }

  /** A handover to a copy needs the filesystem for the last transfer, so the device stays writable. */
  get isSealed(): boolean {
    return this.held.seal !== undefined && modeOf(this.held.volume) === 'mirrored'
  }

  /** Whether the image has the volume's data even without a resync. */
  get isOrigin(): boolean {
    return this.held.role === 'primary' && (!this.state.populated || this.held.image.record.isFormatted === true)
  }

  async storedDisk(): Promise<StoredDisk | undefined> {
    return this.note.hasMetadata ? this.node.readMetadata(this.held.image) : undefined
  }

  get note(): StoredNote {
    return noteOf(this.held.image)
  }

  write(change: StoredNote): Promise<void> {
    return this.held.image.note({ notes: { mirror: { ...this.note, ...change } } })
  }

  /** Every change of the device or the note happens under this lock. `work` must not touch the filesystem, which may be frozen. */
  locked<T>(work: () => Promise<T>): Promise<T> {
    return this.#mutex.run('device', work)
  }

  ask(node: string, message: MirrorMessage): Promise<MirrorResponse> {
    return this.node.ask(node, this.held.name, message)
  }

  attach(): Promise<void> {
    return this.drbd.attach(this.held.volume.spec.policy.rateBytesPerSecond)
  }

  async connect(peer: string, endpoints: Endpoints, secret: string): Promise<void> {
    await this.write({ peer, endpoints })
    await this.node.guardPorts()
    await this.drbd.connect(endpoints, secret)
  }

  async disconnect(how: 'gracefully' | 'abruptly' = 'abruptly'): Promise<void> {
    const { endpoints } = this.note
    if (endpoints && (this.status()?.link ?? 'down') !== 'down') await this.drbd.disconnect(endpoints, how)
  }

  #throwNotUp(): never {
    throw new Error(`the mirror on node ${this.node.name} is not set up yet`)
  }
}
