import type { Activity } from './activity.ts'

const [newline, carriageReturn] = [0x0a, 0x0d]
const contentLength = Buffer.from('content-length:')
const transferEncoding = Buffer.from('transfer-encoding:')
const lowerCase = 0x20
/** Enough of a line for a status, or for one of the two headers with its value. */
const keptBytes = 48

interface MessageEvents {
  begin(): void
  /** The headers are complete. Returns false when no body follows, whatever they say. */
  headers(): boolean
  firstLine(line: Buffer): void
  end(): void
}

/** Finds the ends of HTTP/1.1 messages without allocating. It does not validate: the HTTP server does. RFC 9112, section 6. */
class MessageScanner {
  #state: 'between' | 'first' | 'header' | 'body' | 'size' | 'chunk' | 'trailer' = 'between'
  readonly #line = Buffer.alloc(keptBytes)
  #lineLength = 0
  #left = 0
  #isChunked = false

  constructor(private readonly events: MessageEvents) {}

  scan(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      if (this.#state === 'body' || this.#state === 'chunk') {
        const skipped = Math.min(this.#left, chunk.length - at)
        at += skipped
        this.#left -= skipped
        if (this.#left > 0) return
        if (this.#state === 'body') this.#end()
        else this.#state = 'size'
        continue
      }
      if (this.#state === 'between') {
        if (chunk[at] === newline || chunk[at] === carriageReturn) {
          at++
          continue
        }
        this.#state = 'first'
        this.events.begin()
      }
      const found = chunk.indexOf(newline, at)
      const end = found < 0 ? chunk.length : found
      while (at < end && this.#lineLength < keptBytes) this.#line[this.#lineLength++] = chunk[at++]!
      if (found < 0) return
      at = found + 1
      this.#readLine()
      this.#lineLength = 0
    }
  }

  #readLine(): void {
    const isBlank = this.#lineLength === 0 || (this.#lineLength === 1 && this.#line[0] === carriageReturn)
    if (this.#state === 'first') {
      this.events.firstLine(this.#line)
      this.#state = 'header'
    } else if (this.#state === 'size') {
      // The line end behind the previous chunk.
      if (isBlank) return
      this.#left = this.#number(0, 16)
      this.#state = this.#left > 0 ? 'chunk' : 'trailer'
    } else if (this.#state === 'trailer') {
      if (isBlank) this.#end()
    } else if (isBlank) {
      if (!this.events.headers() || (!this.#isChunked && this.#left === 0)) this.#end()
      else this.#state = this.#isChunked ? 'size' : 'body'
    } else if (this.#isHeader(contentLength)) this.#left = this.#number(contentLength.length, 10)
    else if (this.#isHeader(transferEncoding)) this.#isChunked = true
  }

  #isHeader(name: Buffer): boolean {
    if (this.#lineLength < name.length) return false
    for (let at = 0; at < name.length; at++) if ((this.#line[at]! | lowerCase) !== name[at]) return false
    return true
  }

  #number(from: number, base: 10 | 16): number {
    let value = 0
    for (let at = from; at < this.#lineLength; at++) {
      if (this.#line[at]! <= 0x20) continue
      const byte = this.#line[at]! | lowerCase
      const digit = byte <= 0x39 ? byte - 0x30 : byte - 0x61 + 10
      if (digit < 0 || digit >= base) break
      value = value * base + digit
    }
    return value
  }

  #end(): void {
    this.#state = 'between'
    this.#left = 0
    this.#isChunked = false
    this.events.end()
  }
}

const headMethod = 0x48454144
/** A client that pipelines more requests gets no exact account of them. */
const maxPipelined = 1024

export class Http1Activity implements Activity {
  waitedMs = 0
  /** For each request without a complete response, whether it is a HEAD. */
  readonly #open: boolean[] = []
  #isInHeaders = false
  #isHead = false
  #isUpgraded = false
  #status = 0

  readonly #requests = new MessageScanner({
    begin: () => {
      this.#isInHeaders = true
      this.waitedMs = 0
    },
    firstLine: (line) => {
      this.#isHead = line.readUInt32BE(0) === headMethod
    },
    headers: () => {
      this.#isInHeaders = false
      if (this.#open.length < maxPipelined) this.#open.push(this.#isHead)
      return true
    },
    end() {},
  })

  readonly #responses = new MessageScanner({
    begin() {},
    firstLine: (line) => {
      this.#status = (line[9]! - 0x30) * 100 + (line[10]! - 0x30) * 10 + (line[11]! - 0x30)
    },
    headers: () => this.#status >= 200 && this.#status !== 204 && this.#status !== 304 && !this.#open[0],
    end: () => {
      if (this.#status === 101) this.#isUpgraded = true
      if (this.#status >= 200) this.#open.shift()
      this.waitedMs = 0
    },
  })

  get phase(): Activity['phase'] {
    if (this.#isUpgraded || this.#open.length > 0) return 'busy'
    return this.#isInHeaders ? 'headers' : 'idle'
  }

  fromClient(chunk: Buffer): void {
    if (!this.#isUpgraded) this.#requests.scan(chunk)
  }

  fromServer(chunk: Buffer): void {
    if (!this.#isUpgraded) this.#responses.scan(chunk)
  }

  farewell(): undefined {
    return undefined
  }
}
