import { type IsSecret, MessageCompressor, MessageDecompressor } from '../compression/message-compressor.ts'
import { type Channel, maxMessageBytes } from '../link/links.ts'
import {
  decodeRouteMessage,
  encodeAnnouncement,
  encodeDatagrams,
  encodedBytes,
  type NamedAnnouncement,
  type RoutedDatagram,
} from './route-message.ts'

/** Datagrams beyond this backlog are dropped. Their senders repeat them. */
const maxQueuedBytes = 8 * 1024 * 1024
const maxBatchBytes = 30 * 1024

/** The `route` protocol with one peer, for one session: batches, compresses, and announces only changes. */
export class Neighbour {
  /** Traffic on a local network is not compressed. */
  isLocal = false
  /** The peer has announced the same log. */
  isAgreed = false
  readonly #channel: Channel
  readonly #compressor: MessageCompressor
  readonly #decompressor = new MessageDecompressor(maxMessageBytes)
  readonly #batch: RoutedDatagram[] = []
  #batchBytes = 0
  #announced: Buffer | undefined

  constructor(channel: Channel, isSecret: IsSecret | undefined) {
    this.#channel = channel
    this.#compressor = new MessageCompressor(isSecret)
  }

  get queuedBytes(): number {
    return this.#channel.queuedBytes + this.#batchBytes
  }

  announce(announcement: NamedAnnouncement): void {
    const message = encodeAnnouncement(announcement)
    if (this.#announced?.equals(message)) return
    this.#announced = message
    this.#write(message)
  }

  /** The datagrams of one turn travel in one message. */
  send(datagram: RoutedDatagram): void {
    const sizeBytes = encodedBytes(datagram)
    if (sizeBytes + 2 > maxMessageBytes || this.queuedBytes + sizeBytes > maxQueuedBytes) return
    if (this.#batchBytes + sizeBytes > maxBatchBytes) this.#flush()
    if (this.#batch.push(datagram) === 1) queueMicrotask(() => this.#flush())
    this.#batchBytes += sizeBytes
  }

  /** Throws if the message is malformed. */
  decode(message: Uint8Array): NamedAnnouncement | RoutedDatagram[] {
    return decodeRouteMessage(this.#decompressor.unpack(message))
  }

  #flush(): void {
    if (this.#batch.length === 0) return
    this.#batchBytes = 0
    this.#write(encodeDatagrams(this.#batch.splice(0)))
  }

  #write(message: Uint8Array): void {
    this.#channel.send(this.#compressor.pack(message, !this.isLocal))
  }
}
