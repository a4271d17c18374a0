/** Client connections whose pace and end the test controls. Bun's own clients read without backpressure. */
import { connect, type TLSSocket } from 'node:tls'

export interface Endpoint {
  host: string
  port: number
  cert: string
  key: string
}

/** How a client reads. */
export interface Reader {
  bytesPerSecond: number
  /** The client vanishes once it has received this much. */
  leavesAfterBytes: number
}

/** One HTTP/1.1 request over TLS, and whatever follows its response's headers. */
export class Wire {
  hasLeft = false
  /** Of a response that is not chunked. */
  contentLength: number | undefined
  readonly #socket: TLSSocket
  readonly #chunks: AsyncIterator<Buffer>
  readonly #reader: Reader
  #rest: Buffer = Buffer.alloc(0)
  #receivedBytes = 0

  constructor(endpoint: Endpoint, reader: Reader) {
    this.#socket = connect({ ...endpoint, rejectUnauthorized: false })
    // Reads report it.
    this.#socket.on('error', () => {})
    this.#chunks = this.#socket[Symbol.asyncIterator]()
    this.#reader = reader
  }

  /** Throws unless the status is 101 or 200. */
  async request(method: string, path: string, headers: string[] = []): Promise<void> {
    await this.write(Buffer.from([`${method} ${path} HTTP/1.1`, 'Host: kubernetes', ...headers, '', ''].join('\r\n')))
    const status = await this.line()
    for (let line = await this.line(); line !== ''; line = await this.line())
      if (/^content-length:/i.test(line)) this.contentLength = Number(line.split(':')[1])
    if (!/ (101|200) /.test(status)) throw new Error(`${status}: ${this.#rest}`)
  }

  write(bytes: Uint8Array): Promise<void> {
    return new Promise((resolve) => this.#socket.write(bytes, () => resolve()))
  }

  /** Throws when the connection has ended. */
  async chunk(): Promise<Buffer> {
    if (this.#rest.length === 0) await this.#fill()
    return this.take(this.#rest.length)
  }

  async take(sizeBytes: number): Promise<Buffer> {
    while (this.#rest.length < sizeBytes) await this.#fill()
    const taken = this.#rest.subarray(0, sizeBytes)
    this.#rest = this.#rest.subarray(sizeBytes)
    return taken
  }

  async line(): Promise<string> {
    while (!this.#rest.includes('\r\n')) await this.#fill()
    return (await this.take(this.#rest.indexOf('\r\n') + 2)).toString().trimEnd()
  }

  close(): void {
    this.#socket.destroy()
  }

  async #fill(): Promise<void> {
    const { bytesPerSecond, leavesAfterBytes } = this.#reader
    if (this.#receivedBytes >= leavesAfterBytes) {
      this.hasLeft = true
      // Output piles up in every buffer first.
      await Bun.sleep(leavesAfterBytes % 300)
      this.close()
      throw new Error('the client has left')
    }
    const { done, value } = await this.#chunks.next()
    if (done) throw new Error('the connection was closed')
    this.#receivedBytes += value.length
    this.#rest = this.#rest.length === 0 ? value : Buffer.concat([this.#rest, value])
    if (Number.isFinite(bytesPerSecond)) await Bun.sleep((1000 * value.length) / bytesPerSecond)
  }
}

const opcodes = { binary: 2, close: 8, ping: 9, pong: 10 }
/** kubectl pings every 5 s. A ping that reaches a closed socket discards unread output. */
const pingMs = 500

/** Sends one frame, masked with zeros. */
export function sendMessage(wire: Wire, payload: Uint8Array, opcode = opcodes.binary): Promise<void> {
  const { length } = payload
  const size = length < 126 ? [0x80 | length] : [0x80 | 126, length >> 8, length & 0xff]
  return wire.write(Buffer.concat([Buffer.from([0x80 | opcode, ...size, 0, 0, 0, 0]), payload]))
}

export const openWebSocket = (wire: Wire, path: string, protocol: string): Promise<void> =>
  wire.request('GET', path, [
    'Connection: Upgrade',
    'Upgrade: websocket',
    'Sec-WebSocket-Version: 13',
    `Sec-WebSocket-Key: ${Buffer.alloc(16).toBase64()}`,
    `Sec-WebSocket-Protocol: ${protocol}`,
  ])

/** Ends with a normal closure, and throws at any other end. */
export async function* messagesOf(wire: Wire): AsyncGenerator<Buffer> {
  const pings = setInterval(() => sendMessage(wire, Buffer.alloc(0), opcodes.ping), pingMs)
  try {
    for (;;) {
      const head = await wire.take(2)
      const opcode = head[0]! & 0x0f
      let size = head[1]!
      if (size === 126) size = (await wire.take(2)).readUInt16BE()
      else if (size === 127) size = (await wire.take(8)).readUInt32BE(4)
      const payload = await wire.take(size)
      if (opcode === opcodes.binary) yield payload
      else if (opcode === opcodes.ping) void sendMessage(wire, payload, opcodes.pong)
      else if (opcode === opcodes.close) {
        if (payload.length < 2 || payload.readUInt16BE() !== 1000) throw new Error(`closed: ${payload.subarray(2)}`)
        return
      }
    }
  } finally {
    clearInterval(pings)
  }
}

/** Throws if the body is incomplete. */
export async function* bodyOf(wire: Wire): AsyncGenerator<Buffer> {
  if (wire.contentLength !== undefined) return yield await wire.take(wire.contentLength)
  for (;;) {
    const size = Number.parseInt(await wire.line(), 16)
    if (size === 0) return
    yield await wire.take(size)
    await wire.line()
  }
}
