import type { ServerWebSocket } from 'bun'
import { backoffMs } from '../../../mesh/clock/backoff.ts'
import type { StreamSocket } from './session.ts'

/** Sent and not yet taken by the client: with more whoever sends waits. Bun drops what is above its own limit. */
const maxBufferedBytes = 1024 * 1024
/**
 * client-go gives up after 61 s without a pong, and the replies to its pings queue behind the output. Pongs within the
 * output keep a slow reader alive.
 */
const pongEveryBytes = 128 * 1024
/** So little output is sent in one burst. Its confirmation would only add a round trip to every short command. */
const maxUnconfirmedBytes = 8 * 1024
/** For a client that neither confirms the end nor sends pings. */
const maxSilenceMs = 120_000
/** The Python client polls its TCP socket, so it overlooks a ping in an already decrypted TLS record until more arrives. */
const endPingBackoff = { firstMs: 100, maxMs: 30_000 }

/** Sends messages over one WebSocket, no faster than its client takes them. */
export class MessageSender {
  readonly #socket: ServerWebSocket<StreamSocket>
  #waiting: (() => void)[] = []
  #isClosed = false
  #sentBytes = 0
  #nextPongBytes = pongEveryBytes
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(socket: ServerWebSocket<StreamSocket>) {
    this.#socket = socket
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Resolves when the next may be sent; to a client that has left nothing is. */
  async send(message: string | Uint8Array): Promise<void> {
    if (this.#isClosed) return
    if (typeof message === 'string') this.#socket.sendText(message)
    else this.#socket.sendBinary(message)
    this.#sentBytes += message.length
    if (this.#sentBytes >= this.#nextPongBytes) {
      this.#nextPongBytes = this.#sentBytes + pongEveryBytes
      this.#socket.pong()
    }
    if (this.#socket.getBufferedAmount() <= maxBufferedBytes) return
    await new Promise<void>((resolve) => this.#waiting.push(resolve))
  }

  /**
   * Closes the WebSocket once the client has read everything, which its reply to a last ping proves. Megabytes can still
   * be in buffers on the way. A closed socket would answer the client's next ping with a reset, which discards them.
   */
  end(code = 1000, reason = ''): void {
    if (this.#isClosed) return
    const socket = this.#socket
    if (this.#sentBytes <= maxUnconfirmedBytes) {
      socket.close(code, reason)
      return
    }
    let heardMs = performance.now()
    const ask = (count: number): void => {
      // Only the newest ping counts: a client that still had to answer others would write to a closed socket.
      const payload = `end ${count}`
      socket.data.onHeartbeat = (pong) => {
        heardMs = performance.now()
        if (pong?.toString() === payload) socket.close(code, reason)
      }
      this.#timer = setTimeout(ask, backoffMs(endPingBackoff, count), count + 1)
      if (socket.getBufferedAmount() > 0) heardMs = performance.now()
      if (performance.now() - heardMs > maxSilenceMs) socket.close(code, reason)
      else socket.ping(payload)
    }
    ask(1)
  }

  /** The client takes more. */
  drain(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }

  close(): void {
    this.#isClosed = true
    clearTimeout(this.#timer)
    this.drain()
  }
}
