/** Applies a primary's changes to the second image. To promote it, close it and open its files as a `Primary`. */
import { Semaphore } from '../concurrency/semaphore.ts'
import { inspect } from './check.ts'
import { Connection, unexpected } from './connection.ts'
import { MirrorError } from './error.ts'
import { rangeOfRegion, regionCount } from './geometry.ts'
import type { Hello, Message } from './message.ts'
import type { Files, Link, Receiver } from './ports.ts'
import { RegionSet } from './region-set.ts'
import { Replica } from './replica.ts'
import { hashesOf } from './resync.ts'

interface Session {
  connection: Connection
  /** Set once the primary has been accepted. */
  hello?: Hello
  hasBegun: boolean
}

export class Standby {
  readonly #replica: Replica
  /** Messages take effect one at a time, also across connections. The primary's window limits how many can wait. */
  readonly #turn = new Semaphore(1)
  /** Left from this image's time as a primary. A standby announces nothing, because its primary does. */
  #intents: RegionSet
  #connection: Connection | undefined

  private constructor(replica: Replica) {
    this.#replica = replica
    this.#intents = replica.intentsAtOpen
    void replica.stopped.then((reason) => this.#connection?.close(reason))
  }

  static async open(files: Files): Promise<Standby> {
    return new Standby(await Replica.open(files))
  }

  /** Resolves after a disk error, or `close`. The standby then refuses every connection. */
  get stopped(): Promise<MirrorError> {
    return this.#replica.stopped
  }

  /** Replaces the previous connection. */
  accept(link: Link): Receiver {
    this.#connection?.close(new MirrorError('disconnected', 'a new connection replaced this one'))
    const connection = new Connection(link)
    this.#connection = connection
    if (this.#replica.stopReason) connection.close(this.#replica.stopReason)
    const session: Session = { connection, hasBegun: false }
    const close = (reason: MirrorError): void => connection.close(reason)
    // An error closes the connection within the same turn, so that no flush is confirmed after a skipped write.
    return { receive: (message) => void this.#turn.run(() => this.#handle(session, message).catch(close)), close }
  }

  close(): Promise<void> {
    return this.#replica.close()
  }

  async #handle(session: Session, message: Message): Promise<void> {
    const { connection, hello, hasBegun } = session
    connection.assertOpen()
    if (hasBegun) return this.#follow(connection, message)
    if (!hello && message.type === 'hello') {
      await this.#welcome(connection, message)
      session.hello = message
    } else if (hello && message.type === 'begin') {
      const isConsistent = this.#replica.header.isConsistent && !message.isAhead
      await this.#replica.saveHeader({ peerId: hello.imageId, isConsistent })
      session.hasBegun = true
    } else throw unexpected(message)
  }

  async #welcome(connection: Connection, hello: Hello): Promise<void> {
    const { volumeId, geometry, epoch, isAlone, imageId, peerId } = this.#replica.header
    if (hello.volumeId !== volumeId || !Bun.deepEquals(hello.geometry, geometry))
      throw new MirrorError('mismatch', "the standby's image has another volume or size; replace the image")
    if (hello.epoch < epoch)
      throw new MirrorError('old-epoch', `the primary of epoch ${hello.epoch} was replaced in epoch ${epoch}; stop it`)
    if (isAlone)
      throw new MirrorError('diverged', 'this image may have confirmed writes that the primary lacks; set it aside')
    await this.#replica.saveHeader({ epoch: hello.epoch })
    const isPaired = hello.peerId === imageId && hello.imageId === peerId
    connection.send({ type: 'welcome', imageId, isPaired, bytes: this.#intents.bytes })
  }

  async #follow(connection: Connection, message: Message): Promise<void> {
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
        return respond(hashesOf(replica, message))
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
      default:
        throw unexpected(message)
    }
  }
}
