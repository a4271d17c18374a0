/** Applies a primary's changes to the second image. To promote it, close it and open its files as a `Primary`. */
import { Semaphore } from '../concurrency/semaphore.ts'
import { Signal } from '../concurrency/signal.ts'
import { inspect } from './check.ts'
import { Connection, unexpected } from './connection.ts'
import { MirrorError } from './error.ts'
import { rangeOfRegion, regionCount } from './geometry.ts'
import type { Header } from './header.ts'
import type { Hello, Message } from './message.ts'
import type { Files, Link, Receiver } from './ports.ts'
import { RegionSet } from './region-set.ts'
import { Replica } from './replica.ts'
import { hashesOf } from './resync.ts'

export interface StandbyStatus {
  /** As on disk. */
  header: Readonly<Header>
  link: 'absent' | 'connecting' | 'resyncing' | 'in-sync'
  /** As the primary last reported it. Only while `resyncing`. */
  resyncPercent: number | undefined
  stopReason: MirrorError | undefined
}

interface Session {
  connection: Connection
  /** Set once the primary has been accepted. */
  hello?: Hello
  /** `absent` after `leave`. */
  phase: StandbyStatus['link']
  resyncPercent: number
}

export class Standby {
  readonly #replica: Replica
  /** Messages take effect one at a time, also across connections. The primary's window limits how many can wait. */
  readonly #turn = new Semaphore(1)
  /** Keeps the responses to `compare` in order, and only one chunk in memory. */
  readonly #compareTurn = new Semaphore(1)
  readonly #changed = new Signal()
  /** Left from this image's time as a primary. A standby announces nothing, because its primary does. */
  #intents: RegionSet
  #session: Session | undefined

  private constructor(replica: Replica) {
    this.#replica = replica
    this.#intents = replica.intentsAtOpen
    void replica.stopped.then((reason) => {
      this.#session?.connection.close(reason)
      this.#changed.notify()
    })
  }

  static async open(files: Files): Promise<Standby> {
    return new Standby(await Replica.open(files))
  }

  /** Resolves after a disk error, or `close`. The standby then refuses every connection. */
  get stopped(): Promise<MirrorError> {
    return this.#replica.stopped
  }

  get status(): StandbyStatus {
    const session = this.#session
    const link = session?.connection.isOpen ? session.phase : 'absent'
    const { header, stopReason } = this.#replica
    return { header, link, resyncPercent: link === 'resyncing' ? session!.resyncPercent : undefined, stopReason }
  }

  /** Resolves when the status may have changed. */
  nextChange(): Promise<void> {
    return this.#changed.next()
  }

  /** Replaces the previous connection. */
  accept(link: Link): Receiver {
    this.#session?.connection.close(new MirrorError('disconnected', 'a new connection replaced this one'))
    const connection = new Connection(link)
    const session: Session = { connection, phase: 'connecting', resyncPercent: 0 }
    this.#session = session
    this.#changed.notify()
    void connection.ended.then(() => this.#changed.notify())
    if (this.#replica.stopReason) connection.close(this.#replica.stopReason)
    const close = (reason: MirrorError): void => connection.close(reason)
    // An error closes the connection within the same turn, so that no flush is confirmed after a skipped write.
    return { receive: (message) => void this.#turn.run(() => this.#handle(session, message).catch(close)), close }
  }

  /**
   * Before a planned shutdown: marks the image as outdated, so that the primary continues alone without a quorum.
   * Resolves when the connection has ended, which the primary does once it is alone. The next resync clears the mark, so
   * stop accepting connections then. Without a primary that could hear it, the image stays unmarked and promotable.
   */
  async leave(): Promise<void> {
    const session = this.#session
    await this.#turn.run(async () => {
      if (session?.phase === 'connecting') session.connection.close(new MirrorError('disconnected', 'the standby left'))
      if (!session?.connection.isOpen) return
      session.phase = 'absent'
      await this.#replica.saveHeader({ isOutdated: true })
      session.connection.send({ type: 'leave' })
      this.#changed.notify()
    })
    await session?.connection.ended
  }

  /** Asks for `Primary.settle`, and resolves when that is done or the connection has ended. End the connection next. */
  async settle(): Promise<void> {
    if (this.status.link !== 'in-sync') return
    await this.#session!.connection.request({ type: 'settle' }, 'settled').catch(() => {})
  }

  close(): Promise<void> {
    return this.#replica.close()
  }

  async #handle(session: Session, message: Message): Promise<void> {
    const { connection, hello, phase } = session
    connection.assertOpen()
    if (phase === 'absent') return
    if (phase !== 'connecting') return this.#follow(session, message)
    if (!hello && message.type === 'hello') {
      await this.#welcome(connection, message)
      session.hello = message
    } else if (hello && message.type === 'begin') {
      // An earlier connection's writes must be durable before they count as equal.
      await this.#replica.sync()
      const isConsistent = this.#replica.header.isConsistent && !message.isAhead
      await this.#replica.resize(hello.geometry.sizeBytes, { peerId: hello.imageId, isConsistent })
      session.phase = 'resyncing'
    } else throw unexpected(message)
    this.#changed.notify()
  }

  async #welcome(connection: Connection, hello: Hello): Promise<void> {
    const { volumeId, geometry, epoch, isAlone, imageId, peerId } = this.#replica.header
    if (hello.volumeId !== volumeId || !Bun.deepEquals({ ...hello.geometry, sizeBytes: geometry.sizeBytes }, geometry))
      throw new MirrorError('mismatch', "the standby's image belongs to another volume; replace the image")
    if (hello.epoch < epoch)
      throw new MirrorError('old-epoch', `the primary of epoch ${hello.epoch} was replaced in epoch ${epoch}; stop it`)
    if (isAlone)
      throw new MirrorError('diverged', 'this image may have confirmed writes that the primary lacks; set it aside')
    // A larger image shrinks only at `begin`, when the primary has accepted it.
    await this.#replica.resize(Math.max(geometry.sizeBytes, hello.geometry.sizeBytes), { epoch: hello.epoch })
    const isPaired = hello.peerId === imageId && hello.imageId === peerId
    connection.send({ type: 'welcome', imageId, isPaired, bytes: this.#intents.bytes })
  }

  async #follow(session: Session, message: Message): Promise<void> {
    const { connection } = session
    const replica = this.#replica
    // Later messages do not wait for such a response.
    const respond = (response: Promise<Message>): void =>
      void response.then(
        (ready) => connection.send(ready),
        (error) => connection.close(error),
      )
    switch (message.type) {
      case 'write':
      case 'discard':
        return replica.apply(message)
      case 'flush':
        return respond(replica.sync().then(() => ({ type: 'flushed', position: message.position })))
      case 'compare':
        if (message.length > replica.geometry.regionBytes) throw unexpected(message)
        if (message.percent !== session.resyncPercent) this.#changed.notify()
        session.resyncPercent = message.percent
        return respond(this.#compareTurn.run(() => hashesOf(replica, message)))
      case 'inspect':
        return respond(
          inspect(replica, message.region).then(({ state, bytes }) => ({ type: 'inspected', state, bytes })),
        )
      case 'fetch':
        return respond(
          replica
            .readRange(rangeOfRegion(replica.geometry, message.region))
            .then((bytes) => ({ type: 'fetched', bytes })),
        )
      case 'store-hash':
        return replica.storeHash(message.region, message.bytes)
      case 'finish':
        await replica.sync()
        await replica.saveHeader({ isConsistent: true })
        this.#intents = RegionSet.empty(regionCount(replica.geometry))
        await replica.saveIntents(this.#intents)
        return connection.send({ type: 'finished' })
      case 'rejoin':
        await replica.saveHeader({ isOutdated: false })
        session.phase = 'in-sync'
        this.#changed.notify()
        return connection.send({ type: 'rejoined' })
      case 'update':
        await replica.resize(message.sizeBytes, { epoch: message.epoch })
        return this.#changed.notify()
      default:
        if (!connection.resolve(message)) throw unexpected(message)
    }
  }
}
