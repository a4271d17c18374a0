import { type IsSecret, MessageCompressor, MessageDecompressor, packsAlone } from '../compression/message-compressor.ts'
import { type Channel, maxMessageBytes } from '../link/links.ts'
import { decodeBundle, encodeBundle } from './bundle.ts'

/**
 * The most that waits for one peer, a little more than the appends that Raft has in flight. A datagram beyond it is dropped:
 * it would be stale on arrival, and Raft sends it again.
 */
const maxQueuedBytes = 24 * 1024 * 1024
/** Longer datagrams travel alone. */
const maxBundledBytes = 4096
/** A bundle fits into one frame of the link. */
const maxBundleBytes = 12 * 1024
/** The first byte of a compressed message. No datagram or bundle begins with it. */
const compressedMark = Uint8Array.of(254)
/** Heartbeats and their responses are shorter than this, and are not compressed. */
const minCompressedBytes = 64
/** The leader sends the same large datagram to each follower. */
const compressedDatagrams = new WeakMap<Uint8Array, Uint8Array>()

/** The datagrams of Raft with one peer, for one session of the link: bundled, and compressed outside the local network. */
export class RaftSession {
  /** The peer's handshake has arrived, and names this node's log. */
  isAccepted = false
  isLocal = false
  readonly #channel: Channel
  readonly #compressor: MessageCompressor
  readonly #decompressor = new MessageDecompressor(maxMessageBytes)
  readonly #bundle: Uint8Array[] = []
  #bundleBytes = 0

  constructor(channel: Channel, isSecret: IsSecret | undefined) {
    this.#channel = channel
    this.#compressor = new MessageCompressor(isSecret)
  }

  get queuedBytes(): number {
    return this.#channel.queuedBytes
  }

  /** Returns false if the datagram was dropped. */
  send(datagram: Uint8Array): boolean {
    const { byteLength } = datagram
    if (this.queuedBytes + byteLength > maxQueuedBytes || byteLength + 2 > maxMessageBytes) return false
    if (byteLength > maxBundledBytes) {
      this.#sendBundle()
      this.#write(datagram)
      return true
    }
    if (this.#bundle.push(datagram) === 1) queueMicrotask(() => this.#sendBundle())
    this.#bundleBytes += byteLength
    if (this.#bundleBytes > maxBundleBytes) this.#sendBundle()
    return true
  }

  /** The datagrams in a message. Throws if it is damaged. */
  decode(message: Uint8Array): Uint8Array[] {
    return decodeBundle(message[0] === compressedMark[0] ? this.#decompressor.unpack(message.subarray(1)) : message)
  }

  #sendBundle(): void {
    if (this.#bundle.length === 0) return
    const bundle = this.#bundle.splice(0)
    this.#bundleBytes = 0
    this.#write(bundle.length === 1 ? bundle[0]! : encodeBundle(bundle))
  }

  #write(message: Uint8Array): void {
    const compresses = !this.isLocal && message.byteLength >= minCompressedBytes
    this.#channel.send(compresses ? this.#compressed(message) : message)
  }

  #compressed(message: Uint8Array): Uint8Array {
    const compress = (): Uint8Array => Buffer.concat([compressedMark, this.#compressor.pack(message)])
    return packsAlone(message) ? compressedDatagrams.getOrInsertComputed(message, compress) : compress()
  }
}
