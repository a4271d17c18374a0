import type { ServerWebSocket } from 'bun'
import type { Pausable } from './byte-pipe.ts'
import type { ChannelProtocol } from './channel-protocol.ts'
import { InputGate } from './input-gate.ts'
import { MessageSender } from './message-sender.ts'
import type { StreamSocket } from './session.ts'

const chunkBytes = 64 * 1024
const closeSignal = 255
const zero = 0x30

/** The channels of one WebSocket: what comes in is kept until it is taken, and the client waits meanwhile. */
export class Channels {
  readonly #sender: MessageSender
  readonly #protocol: ChannelProtocol
  readonly #gate: InputGate
  readonly #inputs = new Map<number, ChannelInput>()

  /** `client`: held back while nobody takes what it sends. */
  constructor(socket: ServerWebSocket<StreamSocket>, protocol: ChannelProtocol, client: Pausable) {
    this.#sender = new MessageSender(socket)
    this.#protocol = protocol
    this.#gate = new InputGate(client, () => void socket.pong())
  }

  /** What the client sends on this channel. */
  input(channel: number): ReadableStream<Uint8Array> {
    const input = new ChannelInput(this.#gate)
    this.#inputs.set(channel, input)
    return input.readable
  }

  receive(message: Buffer): void {
    const { isBase64, hasClose } = this.#protocol
    if (message.length === 0) return
    const [first] = message
    if (hasClose && first === closeSignal) {
      this.#inputs.get(message[1] ?? closeSignal)?.end()
      return
    }
    const channel = isBase64 ? first! - zero : first!
    const bytes = isBase64 ? Buffer.from(message.toString('latin1', 1), 'base64') : Buffer.from(message.subarray(1))
    this.#inputs.get(channel)?.push(bytes)
  }

  /** Resolves when the client takes more. */
  async send(channel: number, bytes: Uint8Array): Promise<void> {
    // An empty message is one as well: it tells that the channel is there.
    for (let at = 0; at === 0 || at < bytes.length; at += chunkBytes) {
      await this.#sender.send(this.#messageOf(channel, bytes.subarray(at, at + chunkBytes)))
    }
  }

  #messageOf(channel: number, bytes: Uint8Array): string | Uint8Array {
    if (this.#protocol.isBase64) return `${channel}${Buffer.from(bytes).toString('base64')}`
    const message = new Uint8Array(bytes.length + 1)
    message[0] = channel
    message.set(bytes, 1)
    return message
  }

  drain(): void {
    this.#sender.drain()
  }

  /** Closes the WebSocket after the client has read all output. Further input is dropped, so it cannot delay that. */
  end(): void {
    this.#gate.close()
    for (const input of this.#inputs.values()) input.end()
    this.#sender.end()
  }

  /** The WebSocket is over; when it was closed in order, what came is still to be taken. */
  close(isOrderly: boolean): void {
    this.#gate.close()
    for (const input of this.#inputs.values()) {
      if (isOrderly) input.end()
      else input.break(new Error('the client has disconnected'))
    }
    this.#sender.close()
  }
}

/** One channel's bytes on their way in. */
class ChannelInput {
  readonly readable: ReadableStream<Uint8Array>
  readonly #gate: InputGate
  #controller!: ReadableStreamDefaultController<Uint8Array>
  #waiting: Uint8Array[] = []
  #wanted: (() => void) | undefined
  #isEnded = false
  #isOver = false

  constructor(gate: InputGate) {
    this.#gate = gate
    this.readable = new ReadableStream<Uint8Array>(
      {
        start: (controller) => {
          this.#controller = controller
        },
        pull: () =>
          new Promise<void>((resolve) => {
            this.#wanted = resolve
            this.#deliver()
          }),
        cancel: () => this.#leave(),
      },
      { highWaterMark: 0 },
    )
  }

  /** What comes to a closed pipe is dropped. */
  push(bytes: Uint8Array): void {
    if (this.#isEnded || this.#isOver || bytes.length === 0) return
    this.#waiting.push(bytes)
    this.#gate.add(bytes.length)
    this.#deliver()
  }

  end(): void {
    this.#isEnded = true
    this.#deliver()
  }

  break(reason: Error): void {
    if (this.#isOver) return
    this.#leave()
    this.#controller.error(reason)
  }

  #deliver(): void {
    if (this.#wanted === undefined || this.#isOver) return
    const bytes = this.#waiting.shift()
    if (bytes !== undefined) {
      this.#controller.enqueue(bytes)
      this.#gate.remove(bytes.length)
    } else if (this.#isEnded) {
      this.#isOver = true
      this.#controller.close()
    } else return
    this.#wanted()
    this.#wanted = undefined
  }

  #leave(): void {
    this.#isOver = true
    for (const { length } of this.#waiting.splice(0)) this.#gate.remove(length)
    this.#wanted?.()
  }
}
