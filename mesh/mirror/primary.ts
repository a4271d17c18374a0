/** Serves a volume's reads, writes and flushes, and keeps the standby's image equal to its own. It decides nothing. */
import { Semaphore } from '../concurrency/semaphore.ts'
import { Signal } from '../concurrency/signal.ts'
import { check, type Verdict } from './check.ts'
import { Connection, unexpected } from './connection.ts'
import { isDiskFull, MirrorError } from './error.ts'
import { assertInside, assertValidSize, regionCount } from './geometry.ts'
import type { Header } from './header.ts'
import { IntentLog } from './intent-log.ts'
import { defaultLimits, type Limits } from './limits.ts'
import { type Change, type Message, rangeOf } from './message.ts'
import type { Files, Link, Receiver } from './ports.ts'
import { RegionSet } from './region-set.ts'
import { Replica } from './replica.ts'
import { resync } from './resync.ts'
import type { Source } from './source.ts'

/** The agent has recorded the standby as outdated, for the `count`th time in this epoch. Counts start at 1. */
export interface Outdating {
  epoch: number
  count: number
}

/** `finishing`: the standby has been sent everything, and is making it durable. */
export type StandbyPhase = 'connecting' | 'resyncing' | 'finishing' | 'in-sync'

export interface PrimaryOptions {
  /** Accepts an outdated image, and clears its mark. Writes that the old primary confirmed alone are lost. */
  isForced?: boolean | undefined
  limits?: Limits
}

export interface PrimaryStatus {
  /** As on disk. */
  header: Readonly<Header>
  /** At `in-sync`, the agent may record the standby as current, if its record still has this epoch and count. */
  standby: StandbyPhase | 'absent'
  /** The share of the marked regions that has been compared. Only while `resyncing`. */
  resyncPercent: number | undefined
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
  resyncPercent: number
  /** New changes wait until this session has ended. */
  isSettling: boolean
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
  /** The last connection ended because the standby's disk was full. */
  #isStandbyFull = false
  #isClosed = false
  #runningChanges = 0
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
      untilRoom: () => this.#until(() => this.#hasRoom(limits.windowBytes)),
    }
    void replica.stopped.then((reason) => this.#disconnect(this.#session, reason))
  }

  /**
   * Rejects with `old-epoch`, `inconsistent` or `outdated` if the image must not be the primary. Records the epoch first,
   * so that no earlier primary can change that answer.
   */
  static async open(files: Files, epoch: number, options: PrimaryOptions = {}): Promise<Primary> {
    const replica = await Replica.open(files)
    const { header } = replica
    if (epoch < header.epoch)
      throw new MirrorError('old-epoch', `epoch ${epoch} has ended, because the image has seen epoch ${header.epoch}`)
    if (epoch > header.epoch) await replica.saveHeader({ epoch, outdatedCount: 0 })
    if (!header.isConsistent)
      throw new MirrorError('inconsistent', "the image's resync has not finished; use the volume's other image")
    if (header.isOutdated && !options.isForced)
      throw new MirrorError('outdated', "the image may lack confirmed writes; use the volume's other image")
    await replica.saveHeader({ isOutdated: false })
    return new Primary(replica, options.limits ?? defaultLimits)
  }

  get status(): PrimaryStatus {
    return {
      header: this.#replica.header,
      standby: this.#session?.phase ?? 'absent',
      resyncPercent: this.#session?.phase === 'resyncing' ? this.#session.resyncPercent : undefined,
      outdatedCount: this.#outdatedCount,
      isServing: this.#isServing,
      isDiskFull: this.#isDiskFull,
      needsSweep: this.#isStreaming && !this.#intents.marked.isEmpty,
      stopReason: this.#replica.stopReason,
    }
  }

  get sizeBytes(): number {
    return this.#replica.geometry.sizeBytes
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

  /** The first offset at or after `offset` that is not in a hole, or the size. */
  async nextData(offset: number): Promise<number> {
    await this.#until(() => this.#isServing)
    if (offset >= this.sizeBytes) return offset
    return Math.max(offset, await this.#replica.nextData({ offset, length: 1 }))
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
    this.startSync()
    await this.#until(() => this.#isConfirmed(position))
  }

  /** Replaces the previous connection, and resynchronizes the standby. */
  connect(link: Link): Receiver {
    this.#disconnect(this.#session, new MirrorError('disconnected', 'a new connection replaced this one'))
    const session: Session = {
      connection: new Connection(link),
      phase: 'connecting',
      durablePosition: Infinity,
      resyncPercent: 0,
      isSettling: false,
    }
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
      await this.#goAlone(count, 'the standby was recorded as outdated')
    })
  }

  /** Keeps serving in a later epoch, whose counts start again at 1. Ignores an epoch that is not later. */
  advanceEpoch(epoch: number): Promise<void> {
    return this.#turn.run(async () => {
      if (epoch <= this.#replica.header.epoch) return
      await this.#replica.saveHeader({ epoch, outdatedCount: 0 })
      this.#outdatedCount = 0
      this.#announceHeader()
    })
  }

  /**
   * Completes like a flush, when every image that can be promoted has the size. Only then may the file system grow.
   * Never shrinks. Rejects with `too-small` if this image file has not been enlarged, and with `disk-full`.
   */
  async grow(sizeBytes: number): Promise<void> {
    const geometry = { ...this.#replica.geometry, sizeBytes }
    assertValidSize(geometry)
    const resize = async (): Promise<void> => {
      if (sizeBytes <= this.#replica.geometry.sizeBytes) return
      this.#intents.enlarge(regionCount(geometry))
      await this.#replica.resize(sizeBytes)
      this.#announceHeader()
    }
    // A check of the last region must not store a hash of its old length.
    await this.#checkTurn.run(() => this.#turn.run(resize))
    await this.flush()
  }

  /**
   * Prepares a planned end of the connection: holds new changes until it ends, flushes, and clears the write intents,
   * so that the next connection compares nothing. Does nothing unless the standby is in sync.
   */
  async settle(): Promise<void> {
    const session = this.#session
    if (session?.phase !== 'in-sync') return
    session.isSettling = true
    const hasEnded = (): boolean => session !== this.#session
    await this.#until(() => hasEnded() || this.#runningChanges === 0 || this.#isDiskFull)
    const position = this.#position
    this.startSync()
    await this.#until(() => hasEnded() || this.#isConfirmed(position))
    await this.clearIntents()
  }

  /** Clears the write intents of everything that both disks have made durable. Waits for neither the standby nor a flush. */
  async clearIntents(): Promise<void> {
    await Promise.all([this.#sweepIfShared(), this.#sweepIfShared()])
  }

  /** Tries the changes again that found the disk full. */
  retry(): void {
    this.#isDiskFull = false
    this.#changed.notify()
  }

  /** Clears the write intents of regions without a change since the previous call. Call it at intervals. */
  sweep(): void {
    this.#inBackground(this.#sweepIfShared())
    this.startSync()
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

  get #isStreaming(): boolean {
    return this.#session !== undefined && this.#session.phase !== 'connecting'
  }

  /** A file system treats what it reads at mount as durable, so even reads must wait until a failover would keep it. */
  get #isServing(): boolean {
    return !this.#replica.stopReason && (this.#isAlone || this.#isInSync)
  }

  /** The end of what is durable locally, and on a standby that receives changes. */
  get #sharedPosition(): number {
    return Math.min(this.#durablePosition, this.#session?.durablePosition ?? Infinity)
  }

  #hasRoom(windowBytes: number): boolean {
    return this.#position - this.#sharedPosition < windowBytes
  }

  #isConfirmed(position: number): boolean {
    if (!this.#isServing || this.#session?.phase === 'finishing') return false
    return position <= (this.#isAlone ? this.#durablePosition : this.#sharedPosition)
  }

  async #change(change: Change): Promise<void> {
    const range = rangeOf(change)
    assertInside(this.#replica.geometry, range)
    const { windowBytes, smallChangeBytes } = this.#limits
    const window = range.length <= smallChangeBytes ? 2 * windowBytes : windowBytes
    while (this.#session?.isSettling) await this.#until(() => !this.#session?.isSettling)
    this.#runningChanges++
    await this.#until(() => this.#isServing && this.#hasRoom(window))
    await this.#intents.announce(range, () => this.#applyWhenPossible(change)).catch(() => this.#holdUntilClosed())
    this.#runningChanges--
    if (this.#session?.isSettling) this.#changed.notify()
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
    if (this.#position - this.#requestedPosition >= this.#limits.windowBytes / 2) this.startSync()
  }

  #stream(message: Message): void {
    if (this.#isStreaming) this.#session!.connection.send(message)
  }

  /** Tells the standby of a new epoch or size. Hold the turn. */
  #announceHeader(): void {
    const { epoch, geometry } = this.#replica.header
    // The next flush must wait for the standby to store it.
    this.#position += geometry.blockBytes
    this.#stream({ type: 'update', epoch, sizeBytes: geometry.sizeBytes })
    if (this.#isStreaming) this.#changed.notify()
    else this.#disconnect(this.#session, new MirrorError('disconnected', 'the volume changed during the handshake'))
  }

  /** Hold the turn. */
  async #goAlone(outdatedCount: number, why: string): Promise<void> {
    await this.#replica.saveHeader({ isAlone: true, outdatedCount })
    this.#isAlone = true
    this.#outdatedCount = outdatedCount
    // The standby must hear in a new handshake that the primary is ahead.
    this.#disconnect(this.#session, new MirrorError('disconnected', why))
  }

  async #sweepIfShared(): Promise<void> {
    if (!this.#isStreaming || this.#sweptPosition > this.#sharedPosition) return
    this.#sweptPosition = this.#position
    await this.#intents.sweep()
  }

  /** Starts the syncs of both disks in parallel. A shell may call it when it expects a flush. */
  startSync(): void {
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
    // The standby may have withdrawn an old connection's `leave` since.
    if (session !== this.#session) return
    const { connection } = session
    if (message.type === 'flushed' && message.position <= this.#requestedPosition) {
      session.durablePosition = message.position
      this.#changed.notify()
    } else if (message.type === 'leave' && this.#isStreaming) {
      // Any later resync ends in a later turn, so the standby keeps its mark until this has run.
      this.#inBackground(this.#turn.run(() => this.#goAlone(this.#outdatedCount, 'the standby has left')))
    } else if (message.type === 'settle') {
      this.#inBackground(this.settle().then(() => connection.send({ type: 'settled' })))
    } else if (!connection.resolve(message)) this.#disconnect(session, unexpected(message))
  }

  async #bringInSync(session: Session): Promise<void> {
    const { connection } = session
    await this.#pair(connection)

    connection.send({ type: 'begin', isAhead: this.#isAlone })
    session.durablePosition = this.#position
    this.#enter(session, 'resyncing')
    const onProgress = (percent: number): void => {
      if (percent !== session.resyncPercent) this.#changed.notify()
      session.resyncPercent = percent
    }
    await resync(this.#source, connection, this.#limits, onProgress, this.#isStandbyFull)

    this.#enter(session, 'finishing')
    await connection.request({ type: 'finish' }, 'finished')
    await this.#turn.run(async () => {
      connection.assertOpen()
      this.#isAlone = false
      await this.#replica.saveHeader({ isAlone: false })
    })
    await connection.request({ type: 'rejoin' }, 'rejoined')
    this.#enter(session, 'in-sync')
  }

  /** Afterwards, the write intents cover every region in which this standby may differ. */
  async #pair(connection: Connection): Promise<void> {
    // The previous handshake may still be storing another peer.
    const { volumeId, geometry, epoch, imageId, peerId } = await this.#turn.run(async () => this.#replica.header)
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
    if (session && session === this.#session) this.#isStandbyFull = isDiskFull(reason)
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
