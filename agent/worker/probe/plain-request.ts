/** One GET on a socket of its own, without TLS. node:http takes more than twice as much CPU for it. */
import type { Socket } from 'bun'

/** A response whose head has arrived. The caller closes it. */
export interface OpenResponse {
  status: number
  location: string | undefined
  /** Reads the body up to `length` bytes. Rejects if the body is cut off, or the request times out. */
  beginning(length: number): Promise<string>
  close(): void
}

/** For the head and the part of the body that is read. */
export const maxResponseBytes = 256 << 10

export async function plainRequest(
  url: URL,
  headers: readonly [string, string][],
  signal: AbortSignal,
): Promise<OpenResponse> {
  const exchange = new Exchange(url, requestOf(url, headers), signal)
  try {
    const { status, fields } = await readHead(exchange)
    return {
      status,
      location: fields.get('location'),
      beginning: async (length) => ([101, 204, 304].includes(status) ? '' : readBody(exchange, fields, length)),
      close: () => exchange.end(),
    }
  } catch (error) {
    exchange.end()
    throw error
  }
}

function requestOf(url: URL, given: readonly [string, string][]): Buffer {
  const defaults = Object.entries({ Host: url.host, Connection: 'close' })
  const missing = defaults.filter(([name]) => !given.some(([other]) => other.toLowerCase() === name.toLowerCase()))
  const lines = [...missing, ...given].map(([name, value]) => {
    if (/[\r\n\0]/.test(name + value)) throw new Error(`invalid header field value for ${JSON.stringify(name)}`)
    return `${name}: ${value}\r\n`
  })
  return Buffer.from(`GET ${url.pathname}${url.search} HTTP/1.1\r\n${lines.join('')}\r\n`)
}

/** Like Go's client, it accepts lines that end with \n alone, and skips informational responses. */
async function readHead(exchange: Exchange): Promise<{ status: number; fields: Map<string, string> }> {
  for (;;) {
    const first = await exchange.line()
    if (first === '') continue
    const status = Number(/^HTTP\/\d\.\d {1,8}(\d{3})(?: |$)/.exec(first)?.[1])
    if (Number.isNaN(status)) throw new Error('malformed HTTP response')
    const fields = new Map<string, string>()
    for (let line = await exchange.line(); line !== ''; line = await exchange.line()) {
      const colon = line.indexOf(':')
      const name = line.slice(0, colon).toLowerCase()
      if (colon > 0 && !fields.has(name)) fields.set(name, line.slice(colon + 1).trim())
    }
    if (status >= 200 || status === 101) return { status, fields }
  }
}

async function readBody(exchange: Exchange, fields: Map<string, string>, length: number): Promise<string> {
  let body = ''
  if (fields.get('transfer-encoding')?.toLowerCase() === 'chunked') {
    while (body.length < length) {
      const size = Number.parseInt(await exchange.line(), 16)
      if (!(size >= 0)) throw new Error('malformed chunked encoding')
      if (size === 0) {
        // Trailers end with an empty line.
        while ((await exchange.line()) !== '');
        break
      }
      body += await exchange.take(Math.min(size, length - body.length))
      if (body.length < length) await exchange.line()
    }
  } else {
    const declared = Number.parseInt(fields.get('content-length') ?? '', 10)
    body = await (declared >= 0 ? exchange.take(Math.min(declared, length)) : exchange.take(length, { mayEnd: true }))
  }
  return Buffer.from(body, 'latin1').toString()
}

/** Sends the request, and buffers the response with one character for each byte. */
class Exchange {
  readonly #signal: AbortSignal
  readonly #abort = () => this.end(new Error('context deadline exceeded'))
  #socket: Socket | undefined
  #received = ''
  #offset = 0
  #ending: Error | undefined
  #wake = () => {}

  constructor(url: URL, request: Buffer, signal: AbortSignal) {
    this.#signal = signal
    signal.addEventListener('abort', this.#abort)
    if (signal.aborted) this.#abort()
    let unsent = request
    const send = (socket: Socket) => {
      this.#socket = socket
      // Bun cannot cancel a connection attempt, so it may succeed after the timeout.
      if (this.#ending) socket.close()
      else if (unsent.length > 0) unsent = unsent.subarray(Math.max(0, socket.write(unsent)))
    }
    const [hostname, port] = [url.hostname.replace(/^\[|\]$/g, ''), Number(url.port || 80)]
    Bun.connect({
      hostname,
      port,
      socket: {
        open: send,
        drain: send,
        data: (_, bytes) => this.#receive(bytes),
        error: (_, error) => this.end(error),
        close: (_, error) => this.end(error),
      },
    }).catch(({ code }: NodeJS.ErrnoException) => this.end(new Error(`connect ${code} ${hostname}:${port}`)))
  }

  /** Without its line break. Throws if the connection ends before it. */
  async line(): Promise<string> {
    for (;;) {
      const end = this.#received.indexOf('\n', this.#offset)
      if (end >= 0) {
        const line = this.#received.slice(this.#offset, end)
        this.#offset = end + 1
        return line.endsWith('\r') ? line.slice(0, -1) : line
      }
      if (this.#ending) throw this.#ending
      await this.#change()
    }
  }

  /** Throws if the connection ends before `count` bytes, unless the server closes it and `mayEnd` allows that. */
  async take(count: number, { mayEnd = false } = {}): Promise<string> {
    while (!this.#ending && this.#received.length < this.#offset + count) await this.#change()
    const taken = this.#received.slice(this.#offset, this.#offset + count)
    if (taken.length < count && (!mayEnd || this.#signal.aborted)) throw this.#ending
    this.#offset += taken.length
    return taken
  }

  end(reason?: Error): void {
    if (this.#ending) return
    this.#ending = reason ?? new Error('EOF')
    this.#signal.removeEventListener('abort', this.#abort)
    this.#socket?.close()
    this.#wake()
  }

  #receive(bytes: Buffer): void {
    this.#received += bytes.toString('latin1', 0, maxResponseBytes - this.#received.length)
    if (this.#received.length >= maxResponseBytes)
      this.end(new Error(`the response's headers exceed ${maxResponseBytes} bytes`))
    this.#wake()
  }

  #change(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve
    })
  }
}
