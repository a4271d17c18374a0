/** Reads the responses of HTTP/1.1 from a stream of bytes, for connections that `fetch` cannot make. */
import { parseHead } from './http-head.ts'

/** What came back is not HTTP/1.1. */
export class ExchangeError extends Error {
  override readonly name = 'ExchangeError'
}

const maxHeadBytes = 64 * 1024
const maxInterimResponses = 8

/** The head of the response itself, behind interim ones. */
export async function finalHead(
  reader: ByteReader,
  mayUpgrade: boolean,
): Promise<{ status: number; headers: Headers }> {
  for (let interim = 0; interim < maxInterimResponses; interim++) {
    const head = responseHead(await reader.readHead())
    if (head.status >= 200 || (head.status === 101 && mayUpgrade)) return head
    if (head.status === 101) throw new ExchangeError('the server switched protocols unexpectedly')
  }
  throw new ExchangeError('the server sent too many interim responses')
}

function responseHead(text: string): { status: number; headers: Headers } {
  const status = Number(/^HTTP\/1\.[01] (\d{3})(?: |\r|$)/.exec(text)?.[1])
  if (!(status >= 100 && status < 600)) throw new ExchangeError('the response is not HTTP/1.1')
  const head = parseHead(text)
  if (!head) throw new ExchangeError('the response has a header that is not allowed')
  return { status, headers: head.headers }
}

interface FramedBody {
  /** Undefined: this response has none. */
  chunks: AsyncGenerator<Uint8Array> | undefined
  /** What the server said of its length. */
  sizeBytes: number | undefined
  /** The connection's end is the body's. */
  endsConnection: boolean
}

/** How the body is delimited. RFC 9112, section 6.3. */
export function framedBody(method: string, status: number, headers: Headers, reader: ByteReader): FramedBody {
  const length = headers.get('content-length')
  const sizeBytes = length !== null && /^\d{1,15}$/.test(length) ? Number(length) : undefined
  if (method === 'HEAD' || status === 204 || status === 304 || sizeBytes === 0) {
    return { chunks: undefined, sizeBytes, endsConnection: false }
  }
  if (/\bchunked\b/i.test(headers.get('transfer-encoding') ?? '')) {
    return { chunks: chunked(reader), sizeBytes: undefined, endsConnection: false }
  }
  if (sizeBytes === undefined) return { chunks: untilEnd(reader), sizeBytes, endsConnection: true }
  return { chunks: exactly(reader, sizeBytes), sizeBytes, endsConnection: false }
}

export async function* untilEnd(reader: ByteReader): AsyncGenerator<Uint8Array> {
  for (;;) {
    const bytes = await reader.read(Number.POSITIVE_INFINITY)
    if (!bytes) return
    yield bytes
  }
}

async function* exactly(reader: ByteReader, length: number): AsyncGenerator<Uint8Array> {
  for (let left = length; left > 0;) {
    const bytes = await reader.read(left)
    if (!bytes) throw new ExchangeError('the response ended early')
    left -= bytes.length
    yield bytes
  }
}

async function* chunked(reader: ByteReader): AsyncGenerator<Uint8Array> {
  for (;;) {
    const size = /^([0-9a-f]{1,12})\s*(?:;|$)/i.exec(await reader.readLine())?.[1]
    if (size === undefined) throw new ExchangeError('the response has a damaged chunk')
    const length = Number.parseInt(size, 16)
    if (length === 0) break
    yield* exactly(reader, length)
    if ((await reader.readLine()) !== '') throw new ExchangeError('the response has a damaged chunk')
  }
  // Trailers, which nobody asked for.
  while ((await reader.readLine()) !== '');
}

/** Reads heads, lines and bytes of what comes in; holds back at most one read's worth and a head. */
export class ByteReader {
  #read: () => Promise<{ value?: Uint8Array }>
  readonly cancel: () => Promise<void>
  readonly #letGo: () => void
  #held: Buffer = Buffer.alloc(0)

  constructor(source: ReadableStream<Uint8Array>) {
    const reader = source.getReader()
    this.#read = () => reader.read()
    this.cancel = () => reader.cancel()
    this.#letGo = () => reader.releaseLock()
  }

  /** Another may read the stream from here on. False, and nothing changes, when there is more than was asked for. */
  release(): boolean {
    if (this.#held.length > 0) return false
    this.#letGo()
    return true
  }

  /** At most `max` bytes, at least one; undefined at the end. */
  async read(max: number): Promise<Uint8Array | undefined> {
    while (this.#held.length === 0) if (!(await this.#more())) return undefined
    const bytes = this.#held.subarray(0, Math.min(max, this.#held.length))
    this.#held = this.#held.subarray(bytes.length)
    return bytes
  }

  readHead(): Promise<string> {
    return this.#until('\r\n\r\n')
  }

  readLine(): Promise<string> {
    return this.#until('\r\n')
  }

  async #until(mark: string): Promise<string> {
    let from = 0
    for (;;) {
      const end = this.#held.indexOf(mark, from, 'latin1')
      if (end >= 0) {
        const text = this.#held.toString('latin1', 0, end)
        this.#held = this.#held.subarray(end + mark.length)
        return text
      }
      if (this.#held.length > maxHeadBytes) throw new ExchangeError('the response headers are too large')
      from = Math.max(0, this.#held.length - mark.length)
      if (!(await this.#more())) {
        throw new ExchangeError(this.#held.length === 0 ? 'it closed the connection' : 'the response ended early')
      }
    }
  }

  async #more(): Promise<boolean> {
    const { value } = await this.#read()
    if (!value) return false
    this.#held = this.#held.length === 0 ? Buffer.from(value) : Buffer.concat([this.#held, value])
    return true
  }
}
