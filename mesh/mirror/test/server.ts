/** Simulated servers that run the real core, and the network between them. */
import { drainMicrotasks } from 'bun:jsc'
import { Random } from '../../../test/random/random.ts'
import { MirrorError, type MirrorErrorCode } from '../error.ts'
import type { Geometry } from '../geometry.ts'
import { decodeHeader, type Header, headerBytes, headerOffsets, layoutOf } from '../header.ts'
import type { Limits } from '../limits.ts'
import type { Message } from '../message.ts'
import type { Files, Link, Receiver } from '../ports.ts'
import type { Primary } from '../primary.ts'
import { formatMetadata, type NewImage } from '../replica.ts'
import type { Standby } from '../standby.ts'
import { type DiskHost, SimulatedDisk, SimulatedFile } from './disk.ts'

/** Ten regions of three blocks. The last region and its last block are incomplete. */
export const geometry: Geometry = { sizeBytes: 57, maxSizeBytes: 110, regionBytes: 6, blockBytes: 2 }
export const limits: Limits = { windowBytes: 24, smallChangeBytes: 1, chunkBytes: 4, aheadChunks: 3, aheadRegions: 2 }

/** Everything that can happen next. The seed chooses the order. */
export class Scheduler {
  readonly random: Random
  #actions: { owner: object; run: () => void }[] = []
  /** The actions of these owners wait. */
  readonly paused = new Set<object>()

  constructor(seed: number) {
    this.random = new Random(seed)
  }

  add(owner: object, run: () => void): void {
    this.#actions.push({ owner, run })
  }

  cancel(owner: object): void {
    this.#actions = this.#actions.filter((action) => action.owner !== owner)
  }

  /** Returns false if nothing could happen. */
  step(): boolean {
    drainMicrotasks()
    const { paused } = this
    const action = this.random.pick(
      paused.size > 0 ? this.#actions.filter(({ owner }) => !paused.has(owner)) : this.#actions,
    )
    if (!action) return false
    this.#actions.splice(this.#actions.indexOf(action), 1)
    action.run()
    drainMicrotasks()
    return true
  }

  /** Runs until nothing can happen. */
  settle(afterStep?: () => void): void {
    for (let steps = 0; this.step(); steps++) {
      afterStep?.()
      if (steps > 10_000) throw new Error('the mirror never becomes idle')
    }
  }
}

let diskCount = 0

export function newDisk(scheduler: Scheduler, image: Partial<NewImage> = {}): SimulatedDisk {
  const disk = new SimulatedDisk(
    new SimulatedFile((image.geometry ?? geometry).sizeBytes),
    new SimulatedFile(layoutOf({ ...geometry, sizeBytes: geometry.maxSizeBytes }).sizeBytes),
  )
  const host: DiskHost = {
    random: scheduler.random,
    later: (action) => action(),
    isUnlucky: () => false,
    track: () => () => {},
  }
  const imageId = `image-${String(diskCount++).padStart(9, '0')}`
  void formatMetadata(disk.open(host).metadata, { volumeId: 'v', geometry, imageId, isConsistent: false, ...image })
  drainMicrotasks()
  return disk
}

const headers = new WeakMap<SimulatedFile, { version: number; header: Header | undefined }>()

/** Remembers its result, because the simulation asks after each step. */
export function durableHeader({ metadata }: SimulatedDisk): Header | undefined {
  const known = headers.get(metadata)
  if (known?.version === metadata.durableVersion) return known.header
  const [first, second] = headerOffsets.map((offset) => metadata.durable.subarray(offset, offset + headerBytes))
  const header = decodeHeader(first!) ?? decodeHeader(second!)
  headers.set(metadata, { version: metadata.durableVersion, header })
  return header
}

/** The part of the disk's file that belongs to the volume. */
export const durableImage = (disk: SimulatedDisk): Uint8Array =>
  disk.image.durable.subarray(0, durableHeader(disk)!.geometry.sizeBytes)

export class Server implements DiskHost {
  readonly random: Random
  /** The probability that a disk call fails. */
  errorRate = 0
  primary: Primary | undefined
  standby: Standby | undefined
  readonly ends = new Set<End>()
  /** The reasons for which its links have been closed. */
  readonly closeCodes = new Set<MirrorErrorCode>()
  /** If set, receives each disk call and sent message. `&` marks those that do not wait for an earlier disk call. */
  trace: string[] | undefined
  #runningCalls = 0

  constructor(
    readonly scheduler: Scheduler,
    public disk: SimulatedDisk,
  ) {
    this.random = scheduler.random
  }

  later(action: () => void): void {
    this.scheduler.add(this, action)
  }

  note(event: string): void {
    this.trace?.push(this.#runningCalls > 0 ? `& ${event}` : event)
  }

  track(name: string): () => void {
    this.note(name)
    this.#runningCalls++
    return () => this.#runningCalls--
  }

  isUnlucky(): boolean {
    return this.random.chance(this.errorRate)
  }

  files(): Files {
    return this.disk.open(this)
  }

  /** The page cache survives. */
  killProcess(): void {
    drainMicrotasks()
    this.scheduler.cancel(this)
    this.#runningCalls = 0
    for (const end of this.ends) end.vanish()
    this.primary = undefined
    this.standby = undefined
  }

  cutPower(): void {
    this.killProcess()
    this.disk.image.cutPower(this.random)
    this.disk.metadata.cutPower(this.random)
  }
}

/** One end of a connection. What it has sent may still arrive after it is closed. */
export class End implements Link {
  other!: End
  receiver: Receiver | undefined
  closeCode: MirrorErrorCode | undefined
  readonly sent: Message[] = []
  #hasEnded = false
  readonly #inFlight: (Message | 'end')[] = []

  constructor(readonly server: Server) {
    server.ends.add(this)
  }

  send(message: Message): void {
    if (this.closeCode) throw new Error('a closed link was used')
    const copy = 'bytes' in message ? { ...message, bytes: Uint8Array.from(message.bytes) } : message
    this.sent.push(copy)
    this.server.note(message.type)
    this.#transmit(copy)
  }

  close({ code }: MirrorError): void {
    if (this.closeCode) throw new Error('a link was closed twice')
    this.closeCode = code
    this.server.closeCodes.add(code)
    this.vanish()
  }

  /** Stops without notifying its own side. */
  vanish(): void {
    this.#transmit('end')
    this.#hasEnded = true
    this.receiver = undefined
    this.server.ends.delete(this)
  }

  /** Loses the newest messages in flight, and all later ones. */
  cut(): void {
    if (this.#hasEnded) return
    this.#inFlight.length = this.server.random.integer(0, this.#inFlight.length)
    this.#transmit('end')
    this.#hasEnded = true
  }

  #transmit(item: Message | 'end'): void {
    if (this.#hasEnded) return
    this.#inFlight.push(item)
    this.server.scheduler.add(this, () => {
      const next = this.#inFlight.shift()
      // The only reason on which the other side acts.
      const code = this.closeCode === 'disk-full' ? this.closeCode : 'disconnected'
      if (next === 'end') this.other.receiver?.close(new MirrorError(code, 'the connection broke'))
      else if (next) this.other.receiver?.receive(next)
    })
  }
}

/** Returns the primary's end. */
export function connect(from: Server, to: Server): End {
  const [near, far] = [new End(from), new End(to)]
  near.other = far
  far.other = near
  far.receiver = to.standby!.accept(far)
  near.receiver = from.primary!.connect(near)
  return near
}
