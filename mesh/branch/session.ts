import { Signal } from '../concurrency/signal.ts'
import { decodeFrames, encodeFrame, frameEnd, headerBytes } from './frame.ts'
import type { Message } from './message.ts'
import type { Connection } from './options.ts'

/** The peer has left, is silent, or broke the protocol. */
export class SessionError extends Error {
  override readonly name = 'SessionError'
}

const heartbeatMs = 500
/** Silence is counted in this node's own heartbeats, so that a stall here is not blamed on the peer. */
const maxSilentBeats = 4
const maxFrameBytes = 32 * 1024 * 1024
/** Reading pauses while this many messages wait. */
const maxInbox = 64
/** The session ends if more messages wait to be sent. */
const maxOutbox = 4096

/** Messages to and from one peer, until either end closes or is silent for 2 s. */
export class Session {
  readonly peer: string
  readonly #connection: Connection
  readonly #inbox: Message[] = []
  readonly #outbox: Iterable<Message>[] = []
  readonly #changed = new Signal()
  readonly #timer = setInterval(() => this.#beat(), heartbeatMs)
  readonly #own: { readonly stallMs: number }
  #silentBeats = 0
  #peerStallMs = 0
  #error: SessionError | undefined

  /** Each end announces its own recent stalls, and the other end tolerates that much more silence. */
  constructor(connection: Connection, peer: string, own: { readonly stallMs: number }) {
    this.#own = own
    this.#connection = connection
    this.peer = peer
    // Not in this turn, in which a tunnel is still being accepted.
    if (own.stallMs > 0) setTimeout(() => this.#beat())
    this.#read().catch((error: Error) => this.close(error.message))
  }

  get isClosed(): boolean {
    return this.#error !== undefined
  }

  send(message: Message): void {
    this.sendAll([message])
  }

  /** Takes the messages from the iterable only as fast as the connection accepts them. */
  sendAll(messages: Iterable<Message>): void {
    if (this.#outbox.length >= maxOutbox) this.close('it does not keep up')
    if (this.isClosed) return
    if (this.#outbox.push(messages) === 1) this.#write().catch((error: Error) => this.close(error.message))
  }

  /** The next message, which must have one of these types. Throws SessionError. */
  async receive<Type extends Message['type']>(...types: Type[]): Promise<Extract<Message, { type: Type }>> {
    while (this.#inbox.length === 0 && !this.#error) await this.#changed.next()
    const message = this.#inbox.shift()
    this.#changed.notify()
    if (!types.includes(message?.type as Type)) this.close('it sent an unexpected message')
    if (this.#error) throw this.#error
    return message as Extract<Message, { type: Type }>
  }

  close(reason = 'it was closed'): void {
    if (this.#error) return
    this.#error = new SessionError(`the session with ${this.peer.slice(0, 8)} has ended: ${reason}`)
    clearInterval(this.#timer)
    this.#connection.close()
    this.#changed.notify()
  }

  #beat(): void {
    const allowedBeats = maxSilentBeats + this.#peerStallMs / heartbeatMs
    if (this.#inbox.length < maxInbox && ++this.#silentBeats > allowedBeats) this.close('it is silent')
    if (this.#outbox.length === 0) this.send({ type: 'heartbeat', stallMs: this.#own.stallMs })
  }

  async #write(): Promise<void> {
    for (; this.#outbox[0]; this.#outbox.shift()) {
      for (const message of this.#outbox[0]) {
        if (this.isClosed) return
        await this.#connection.write(encodeFrame(message))
      }
    }
  }

  async #read(): Promise<void> {
    let chunks: Uint8Array[] = []
    let missingBytes = headerBytes
    while (!this.isClosed) {
      const chunk = await this.#connection.read()
      if (chunk === undefined) return this.close()
      this.#silentBeats = 0
      chunks.push(chunk)
      missingBytes -= chunk.length
      if (missingBytes > 0) continue
      const bytes = Buffer.concat(chunks)
      const { values, end } = decodeFrames(bytes)
      chunks = [bytes.subarray(end)]
      missingBytes = frameEnd(bytes, end) - bytes.length
      if (missingBytes <= 0 || missingBytes > maxFrameBytes) return this.close('it sent an invalid frame')
      for (const message of values as Message[]) {
        if (message.type === 'heartbeat') this.#peerStallMs = message.stallMs
        else this.#inbox.push(message)
      }
      this.#changed.notify()
      while (this.#inbox.length >= maxInbox && !this.isClosed) await this.#changed.next()
    }
  }
}
