/** Encrypted messages on one TCP connection, after the handshake. */
import { MirrorError } from '../error.ts'
import type { Message } from '../message.ts'
import type { Problem } from './control.ts'
import { FrameCipher, lengthBytes, type Secret, tagBytes } from './encryption.ts'
import type { Stream } from './stream.ts'

type WireMessage =
  | Message
  /** Why the sender closes the connection. */
  | ({ type: 'goodbye' } & Problem)

/** A region, or the write intents of an image of 128 TiB, and the message's other fields. */
const maxFrameBytes = (4 << 20) + 4096
/** Until a frame has proved that the other side has the key. */
const maxFirstFrameBytes = { primary: maxFrameBytes, standby: 4096 }

export const disconnected = (reason: Error): MirrorError =>
  reason instanceof MirrorError ? reason : new MirrorError('disconnected', reason.message)

export class Channel {
  onMessage: (message: Message) => void = () => {}
  /** Called once, however the channel ends. */
  onClose: (reason: MirrorError) => void = () => {}
  readonly #stream: Stream
  readonly #outgoing: FrameCipher
  readonly #incoming: FrameCipher
  #limitBytes: number
  #isClosed = false

  constructor(stream: Stream, secret: Secret, handshake: Uint8Array, role: 'primary' | 'standby') {
    this.#stream = stream
    this.#outgoing = new FrameCipher(secret, handshake, role)
    this.#incoming = new FrameCipher(secret, handshake, role === 'primary' ? 'standby' : 'primary')
    this.#limitBytes = maxFirstFrameBytes[role]
    stream.onEnd = (reason) => this.#end(disconnected(reason))
    stream.expect(lengthBytes, this.#receiveLength)
  }

  /** A frame's head is the message as JSON, and its body has the message's `bytes`. */
  send(message: WireMessage): void {
    const bytes = 'bytes' in message ? message.bytes : undefined
    const head = Buffer.from(JSON.stringify(bytes ? { ...message, bytes: true } : message))
    this.#stream.write(...this.#outgoing.encrypt(head, bytes))
    // The standby's sync is the longer path, so it starts before the local one.
    if (message.type === 'flush') this.#stream.flush()
  }

  /** Tells the other side the reason, if the socket has room. */
  close(reason: MirrorError): void {
    if (this.#isClosed) return
    this.send({ type: 'goodbye', code: reason.code, message: reason.message.slice(0, 1000) })
    this.#end(reason)
  }

  #end(reason: MirrorError): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#stream.close()
    this.onClose(reason)
  }

  readonly #receiveLength = (bytes: Buffer): void => {
    const length = bytes.readUInt32LE()
    if (length <= tagBytes || length > this.#limitBytes) throw damaged()
    this.#stream.expect(length, this.#receiveFrame)
  }

  readonly #receiveFrame = (frame: Buffer): void => {
    const plaintext = this.#incoming.decrypt(frame)
    if (!plaintext) throw damaged()
    this.#limitBytes = maxFrameBytes
    this.#stream.expect(lengthBytes, this.#receiveLength)
    const message = JSON.parse(plaintext.head.toString()) as WireMessage
    if ('bytes' in message) message.bytes = plaintext.body
    if (message.type !== 'goodbye') this.onMessage(message)
    else this.#end(reportedByPeer(message))
  }
}

const damaged = (): MirrorError =>
  new MirrorError('protocol', 'a message was changed on its way from the other server; check the network between them')

/** The codes that describe one server must not look like a fault of this one. */
function reportedByPeer({ code, message }: Problem): MirrorError {
  return new MirrorError(code === 'closed' ? 'disconnected' : code, `the other server reports: ${message}`)
}
