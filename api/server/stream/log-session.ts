import type { ReadableStreamDefaultReader } from 'node:stream/web'
import type { ServerWebSocket } from 'bun'
import { MessageSender } from './message-sender.ts'
import type { StreamSession, StreamSocket } from './session.ts'

const chunkBytes = 64 * 1024

/**
 * A log over a WebSocket: its bytes as messages, after an empty one that tells that it is there. Upstream: the Reader of
 * wsstream in k8s.io/streaming.
 */
export class LogSession implements StreamSession {
  readonly #source: ReadableStreamDefaultReader<Uint8Array>
  readonly #isBase64: boolean
  #sender: MessageSender | undefined

  constructor(source: ReadableStream<Uint8Array>, isBase64: boolean) {
    this.#source = source.getReader()
    this.#isBase64 = isBase64
  }

  open(socket: ServerWebSocket<StreamSocket>): void {
    const sender = new MessageSender(socket)
    this.#sender = sender
    this.#send(sender).then(
      () => sender.end(),
      () => sender.end(1011, 'reading the log failed'),
    )
  }

  async #send(sender: MessageSender): Promise<void> {
    const send = (bytes: Uint8Array) => sender.send(this.#isBase64 ? Buffer.from(bytes).toString('base64') : bytes)
    await send(new Uint8Array())
    for (;;) {
      const { done, value } = await this.#source.read()
      if (done || sender.isClosed) return
      for (let at = 0; at < value.length; at += chunkBytes) await send(value.subarray(at, at + chunkBytes))
    }
  }

  /** What the client says means nothing here, as upstream. */
  message(): void {}

  drain(): void {
    this.#sender?.drain()
  }

  close(): void {
    this.#sender?.close()
    this.#source.cancel().catch(() => {})
  }
}
