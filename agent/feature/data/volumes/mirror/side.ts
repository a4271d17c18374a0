import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { KeyedMutex } from '../../../../../mesh/concurrency/keyed-mutex.ts'
import { Signal } from '../../../../../mesh/concurrency/signal.ts'
import type { Header } from '../../../../../mesh/mirror/header.ts'
import type {
  CheckStatus,
  Route,
  VolumeFiles,
  VolumeRequests,
  VolumeStatus,
} from '../../../../../mesh/mirror/service/control.ts'
import type { DeviceUse } from '../../../../../mesh/mirror/service/device.ts'
import type { HeldVolume } from '../holder/plugin.ts'
import type { Image, ImageStore } from '../image/image.ts'
import { deviceFileIn, filesOf } from '../image/image-file.ts'
import type { ThirdVote } from '../site/third-vote.ts'
import type { MirrorNote } from './decisions.ts'
import type { MirrorMessage } from './peer-rpc.ts'

export type DiskCondition = Pick<Header, 'isConsistent' | 'isOutdated' | 'isAlone'> & Partial<Pick<Header, 'epoch'>>

/** What mirrors need of their node. */
export interface MirrorNode {
  name: string
  images: ImageStore
  /** Why this machine cannot serve a mirror, if it cannot. */
  obstacle(): Promise<string | undefined>
  /** Resolves once `status` is known. Starts no process. */
  attach(): Promise<void>
  /** Undefined unless the mirror process has the volume open. */
  status(volume: string): VolumeStatus | undefined
  /** Starts the mirror process if it does not run. */
  request<Name extends keyof VolumeRequests>(
    name: Name,
    volume: string,
    parameters: VolumeRequests[Name],
  ): Promise<void>
  createMetadata(files: VolumeFiles, image: DiskCondition & { volumeId: string }): Promise<Header>
  readHeader(metadata: string): Promise<Header | undefined>
  attachDevice(file: string, use: DeviceUse): Promise<string>
  detachDevice(file: string): Promise<void>
  ask(node: string, volume: string, message: MirrorMessage): Promise<void>
  /** Throws if the two nodes have no suitable addresses. */
  routeTo(node: string): Promise<Route>
  /** The storage network that the mirror with this node must use. */
  networkTo(node: string): string | undefined
  thirdVote?: Pick<ThirdVote, 'existsFor' | 'watch'>
  /** Whether the running pod needs a guard, and has none yet. */
  isUnguarded?(pod: Pod): boolean
}

export type Findings = Pick<CheckStatus, 'repairedRegions' | 'damagedRegions'>

interface CheckNote {
  dueAtMs: number
  /** Of a check that has not ended. `earlier` had been found before the mirror process last started or resumed it. */
  running?: (Findings & { nextRegion: number; earlier: Findings }) | undefined
  /** Of the last complete check. */
  last?: Findings | undefined
}

export interface StoredNote extends MirrorNote {
  /** See `BlockLayer.distrust`. */
  isDistrusted?: boolean | undefined
  check?: CheckNote | undefined
}

export const noteOf = (image: Image): StoredNote => image.record.notes?.mirror ?? {}

/** One node's half of a mirror, in either role: its state in the mirror process, its metadata and its note. */
export class Side {
  /** Notified when the status or the Volume may have changed. */
  readonly changed = new Signal()
  readonly #mutex = new KeyedMutex()
  #closedHeader: Header | undefined

  constructor(
    readonly node: MirrorNode,
    readonly held: HeldVolume,
  ) {}

  /** Undefined while the volume is closed. */
  get status(): VolumeStatus | undefined {
    return this.node.status(this.held.name)
  }

  /** Undefined if the volume is closed and `load` has not succeeded since. */
  get header(): Header | undefined {
    return this.status?.header ?? this.#closedHeader
  }

  get state(): VolumeState {
    return this.held.volume.status
  }

  get files(): VolumeFiles {
    return filesOf(this.held.image)
  }

  get deviceFile(): string {
    return deviceFileIn(this.held.image.directory)
  }

  get note(): StoredNote {
    return noteOf(this.held.image)
  }

  write(change: StoredNote): Promise<void> {
    return this.held.image.note({ notes: { mirror: { ...this.note, ...change } } })
  }

  /** Returns the present header, or undefined if the image has no metadata. A file without a note is left over. */
  async load(): Promise<Header | undefined> {
    await this.node.attach()
    if (this.status) return this.status.header
    const { metadata } = this.files
    this.#closedHeader = undefined
    if (!this.held.image.record.notes?.mirror) return undefined
    this.#closedHeader = await this.node.readHeader(metadata).catch(({ message }: Error) => {
      throw new Error(`${message}. If the file is damaged, delete ${metadata}, and Skein compares the two images again`)
    })
    return this.#closedHeader
  }

  /** Gives the closed image a new identity, so that the next connection compares all of it. Replaces the note. */
  async createMetadata(condition: DiskCondition, note: StoredNote = {}): Promise<Header> {
    if (this.held.image.record.format < 2) await this.held.image.note({ format: 2 })
    const header = await this.node.createMetadata(this.files, { ...condition, volumeId: this.held.name })
    await this.held.image.note({ notes: { mirror: note } })
    this.#closedHeader = header
    return header
  }

  request<Name extends keyof VolumeRequests>(name: Name, parameters: VolumeRequests[Name]): Promise<void> {
    // The process changes the header from now on, and may die before this node has seen how.
    this.#closedHeader = undefined
    return this.node.request(name, this.held.name, parameters)
  }

  openPrimary(isForced = false): Promise<void> {
    return this.request('openPrimary', { ...this.files, device: this.deviceFile, epoch: this.state.epoch, isForced })
  }

  /** Every request and every change of the note happens under this lock. `work` must not touch the filesystem, which may be frozen. */
  locked<T>(work: () => Promise<T>): Promise<T> {
    return this.#mutex.run('mirror', work)
  }

  /** Resolves to whether the condition became true in time. */
  async until(isReady: () => boolean, limitMs: number): Promise<boolean> {
    const endMs = performance.now() + limitMs
    while (!isReady() && performance.now() < endMs) await this.changed.next(endMs - performance.now())
    return isReady()
  }

  ask(node: string, message: MirrorMessage): Promise<void> {
    return this.node.ask(node, this.held.name, message)
  }
}
