/** Serves a volume's reads, writes and flushes, and keeps the standby's image equal to its own. It decides nothing. */
import { Semaphore } from '../concurrency/semaphore.ts'
import { Signal } from '../concurrency/signal.ts'
import { check, type Verdict } from './check.ts'
import { Connection, unexpected } from './connection.ts'
import { isDiskFull, MirrorError } from './error.ts'
import { assertInside, regionCount } from './geometry.ts'
import { IntentLog } from './intent-log.ts'
import { type Change, type Message, rangeOf } from './message.ts'
import type { Files, Link, Receiver } from './ports.ts'
import { RegionSet } from './region-set.ts'
import { Replica } from './replica.ts'
import { resync } from './resync.ts'
import type { Source } from './source.ts'

export interface Limits {
  /** New changes wait while this much is not yet durable on both disks. A sync starts unasked at half of it. */
  windowBytes: number
  /** A resync compares this much at a time, and writes wait meanwhile. A multiple of the block size. */
  chunkBytes: number
  /** How many regions are marked in front of a sequential writer. */
  aheadRegions: number
}

export const defaultLimits: Limits = { windowBytes: 8 << 20, chunkBytes: 1 << 20, aheadRegions: 8 }

/** The agent has recorded the standby as outdated, for the `count`th time in this epoch. Counts start at 1. */
export interface Outdating {
  epoch: number
  count: number
}

/** `finishing`: the standby has been sent everything, and is making it durable. */
export type StandbyPhase = 'connecting' | 'resyncing' | 'finishing' | 'in-sync'

export interface PrimaryStatus {
  /** At `in-sync`, the agent may record the standby as current, if its record still has `outdatedCount`. */
  standby: StandbyPhase | 'absent'
  outdatedCount: number
  /** False while all requests are held. */
  isServing: boolean
  /** A change waits for `retry`. */
  isDiskFull: boolean
  /** If false after a sweep, the shell needs no timer until the next write, discard or resync. */
  needsSweep: boolean
  /** After a disk error, all requests are held until `close`. */
  stopReason: MirrorError | undefined
}

interface Session {
  connection: Connection
  phase: StandbyPhase
  /** The standby has made the changes of this session durable up to here. Infinity until changes are sent to it. */
  durablePosition: number
}

export class Primary {
  readonly #replica: Replica
  readonly #limits: Limits
  readonly #intents: IntentLog
  /** Orders changes, resync reads and header updates, so that the standby receives changes as the image did. */
  readonly #turn = new Semaphore(1)
  readonly #checkTurn = new Semaphore(1)
  readonly #source: Source
  readonly #changed = new Signal()
  #session: Session | undefined
  /** Turns true after the header does, and false before it does. */
  #isAlone: boolean
  #outdatedCount: number
  #isDiskFull = false
  #isClosed = false
  /** The end of the stream of completed changes. It grows by each change's bytes. */
  #position = 0
  /** Both disks have been asked to sync up to here. */
  #requestedPosition = 0
  /** The local disk has everything up to here. */
  #durablePosition = 0
  #sweptPosition = 0

  private constructor(replica: Replica, limits: Limits) {
    this.#replica = replica
    this.#limits = limits
    this.#intents = new IntentLog(replica, limits.aheadRegions)
    this.#isAlone = replica.header.isAlone
    this.#outdatedCount = replica.header.outdatedCount
    this.#source = {
      replica,
      intents: this.#intents,
      turn: this.#turn,
      forward: (change) => this.#forward(change),
      untilRoom: () => this.#until(() => this.#hasRoom),
    }
    void replica.stopped.then((reason) => this.#disconnect(this.#session, reason))
  }

  /** Records the epoch. Rejects with `old-epoch` or `inconsistent` if the image must not be the primary. */
  static async open(files: Files, epoch: number, limits: Limits = defaultLimits): Promise<Primary> {
    const replica = await Replica.open(files)
    const { header } = replica
    if (epoch < header.epoch)
      throw new MirrorError('old-epoch', `epoch ${epoch} has ended, because the image has seen epoch ${header.epoch}`)
    if (!header.isConsistent)
      throw new MirrorError('inconsistent', "the image's resync has not finished; use the volume's other image")
    if (epoch > header.epoch) await replica.saveHeader({ epoch, outdatedCount: 0 })
    return new Primary(replica, limits)
  }

  get status(): PrimaryStatus {
    return {
      standby: this.#session?.phase ?? 'absent',
      outdatedCount: this.#outdatedCount,
      isServing: this.#isServing,
      isDiskFull: this.#isDiskFull,
      needsSweep: this.#isInSync && !this.#intents.marked.isEmpty,
      stopReason: this.#replica.stopReason,
    }
  }

  /** Resolves when the status may have changed. */
  nextChange(): Promise<void> {
    return this.#changed.next()
  }

  async read(offset: number, into: Uint8Array): Promise<void> {
    assertInside(this.#replica.geometry, { offset, length: into.length })
    await this.#until(() => this.#isServing)
    await this.#replica.read(offset, into).catch(() => this.#holdUntilClosed())
  }

  /** Completes once the local cache has the bytes. The caller must not change them before that. */
  write(offset: number, bytes: Uint8Array): Promise<void> {
    return this.#change({ type: 'write', offset, bytes })
  }

  discard(offset: number, length: number): Promise<void> {
    return this.#change({ type: 'discard', offset, length })
  }

  /** Completes when the changes that completed before the call are on both disks, or on this one if it is alone. */
  async flush(): Promise<void> {
    const position = this.#position
    this.#requestSync()
    await this.#until(() => this.#isConfirmed(position))
  }

  /** Replaces the previous connection, and resynchronizes the standby. */
  connect(link: Link): Receiver {
    this.#disconnect(this.#session, new MirrorError('disconnected', 'a new connection replaced this one'))
    const session: Session = { connection: new Connection(link), phase: 'connecting', durablePosition: Infinity }
    this.#session = session
    const close = (reason: MirrorError): void => this.#disconnect(session, reason)
    if (this.#replica.stopReason) close(this.#replica.stopReason)
    this.#bringInSync(session).catch(close)
    return { receive: (message) => this.#receive(session, message), close }
  }

  /**
   * Confirms flushes without the standby, also after a restart, until a resync has finished. Each count works once, so a
   * late or repeated call is harmless.
   */
  continueAlone({ epoch, count }: Outdating): Promise<void> {
    return this.#turn.run(async () => {
      if (epoch !== this.#replica.header.epoch || count <= this.#outdatedCount) return
      await this.#replica.saveHeader({ isAlone: true, outdatedCount: count })
      this.#isAlone = true
      this.#outdatedCount = count
      // The standby must hear in a new handshake that the primary is ahead.
      this.#disconnect(this.#session, new MirrorError('disconnected', 'the standby was recorded as outdated'))
    })
  }

  /** Tries the changes again that found the disk full. */
  retry(): void {
    this.#isDiskFull = false
    this.#changed.notify()
  }

  /** Clears the write intents of regions without a change since the previous call. Call it at intervals. */
  sweep(): void {
    if (this.#isInSync && this.#isConfirmed(this.#sweptPosition)) {
      this.#sweptPosition = this.#position
      this.#inBackground(this.#intents.sweep())
    }
    this.#requestSync()
  }

  /** Checks one region on both disks, and repairs it. The shell sets the pace. Rejects if the connection breaks. */
  check(region: number): Promise<Verdict> {
    return this.#checkTurn.run(async () =>
      this.#isInSync ? check(this.#source, this.#session!.connection, region) : 'busy',
    )
  }

  /** Rejects all held requests, and flushes nothing. Resolves when the files can be opened again. */
  close(): Promise<void> {
    this.#isClosed = true
    this.#changed.notify()
    return this.#replica.close()
  }

  get #isInSync(): boolean {
    return this.#session?.phase === 'in-sync'
  }

  /** A file system treats what it reads at mount as durable, so even reads must wait until a failover would keep it. */
  get #isServing(): boolean {
    return !this.#replica.stopReason && (this.#isAlone || this.#isInSync)
  }

  /** The end of what is durable locally, and on a standby that receives changes. */
  get #sharedPosition(): number {
    return Math.min(this.#durablePosition, this.#session?.durablePosition ?? Infinity)
  }

  get #hasRoom(): boolean {
    return this.#position - this.#sharedPosition < this.#limits.windowBytes
  }

  #isConfirmed(position: number): boolean {
    if (!this.#isServing || this.#session?.phase === 'finishing') return false
    return position <= (this.#isAlone ? this.#durablePosition : this.#sharedPosition)
  }

  async #change(change: Change): Promise<void> {
    const range = rangeOf(change)
    assertInside(this.#replica.geometry, range)
    await this.#until(() => this.#isServing && this.#hasRoom)
    await this.#intents.announce(range, () => this.#applyWhenPossible(change)).catch(() => this.#holdUntilClosed())
  }

  /** Waits for space outside the turn, so that overwrites and discards can pass. */
  async #applyWhenPossible(change: Change): Promise<void> {
    for (;;) {
      try {
        return await this.#turn.run(async () => {
          await this.#replica.apply(change)
          this.#forward(change)
        })
      } catch (error) {
        if (!isDiskFull(error)) throw error
      }
      this.#isDiskFull = true
      this.#changed.notify()
      await this.#until(() => !this.#isDiskFull)
    }
  }

  #forward(change: Change): void {
    // Each change costs at least a block, so that the window also limits the number of messages.
    this.#position += Math.max(change.type === 'write' ? change.bytes.length : 0, this.#replica.geometry.blockBytes)
    this.#stream(change)
    if (this.#position - this.#requestedPosition >= this.#limits.windowBytes / 2) this.#requestSync()
  }

  #stream(message: Message): void {
    if (this.#session?.phase !== 'connecting') this.#session?.connection.send(message)
  }

  /** Starts the syncs of both disks in parallel. */
  #requestSync(): void {
    const position = this.#position
    if (position === this.#requestedPosition) return
    this.#requestedPosition = position
    this.#stream({ type: 'flush', position })
    this.#inBackground(
      this.#replica.sync().then(() => {
        this.#durablePosition = position
      }),
    )
  }

  #receive(session: Session, message: Message): void {
    if (message.type === 'flushed' && message.position <= this.#requestedPosition) {
      session.durablePosition = message.position
      this.#changed.notify()
    } else if (!session.connection.resolve(message)) this.#disconnect(session, unexpected(message))
  }

  async #bringInSync(session: Session): Promise<void> {
    const { connection } = session
    await this.#pair(connection)

    connection.send({ type: 'begin', isAhead: this.#isAlone })
    session.durablePosition = this.#position
    this.#enter(session, 'resyncing')
    await resync(this.#source, connection, this.#limits.chunkBytes)

    this.#enter(session, 'finishing')
    await connection.request({ type: 'finish' }, 'finished')
    await this.#turn.run(async () => {
      connection.assertOpen()
      this.#isAlone = false
      await this.#replica.saveHeader({ isAlone: false })
      this.#enter(session, 'in-sync')
    })
  }

  /** Afterwards, the write intents cover every region in which this standby may differ. */
  async #pair(connection: Connection): Promise<void> {
    const { volumeId, geometry, epoch, imageId, peerId } = this.#replica.header
    const welcome = await connection.request({ type: 'hello', volumeId, geometry, epoch, imageId, peerId }, 'welcome')
    await this.#intents.mark(new RegionSet(welcome.bytes))
    if (welcome.isPaired) return
    if (!this.#isAlone)
      throw new MirrorError('unpaired', "the standby's image is not this image's mirror; record it as outdated first")
    await this.#intents.mark(RegionSet.full(regionCount(geometry)))
    await this.#turn.run(async () => {
      connection.assertOpen()
      await this.#replica.saveHeader({ peerId: welcome.imageId })
    })
  }

  #enter(session: Session, phase: StandbyPhase): void {
    session.phase = phase
    this.#changed.notify()
  }

  #disconnect(session: Session | undefined, reason: MirrorError): void {
    if (session === this.#session) this.#session = undefined
    session?.connection.close(reason)
    this.#changed.notify()
  }

  /** Only a stopped replica can fail such a task, and `status` reports that. */
  #inBackground(task: Promise<void>): void {
    task.then(
      () => this.#changed.notify(),
      () => {},
    )
  }

  /** An error must not reach the file system before the agent has stopped its pods. */
  #holdUntilClosed(): Promise<void> {
    return this.#until(() => false)
  }

  async #until(isReady: () => boolean): Promise<void> {
    while (!isReady()) {
      if (this.#isClosed) throw this.#replica.stopReason
      await this.#changed.next()
    }
  }
}
