import { expect, test } from 'bun:test'
import { Random } from '../../../test/random/random.ts'
import { firstByte } from '../request/http-version.ts'
import { Http1Responses, Http2Responses, PendingHeaders } from './early-headers.ts'

const luck = new Random(1)

/** Pieces as a socket may give them. */
function* pieces(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length;) {
    const end = Math.min(bytes.length, at + luck.integer(1, luck.chance(0.5) ? 4 : 200))
    yield Buffer.from(bytes.subarray(at, end))
    at = end
  }
}

/** The bodies of the answers, each as its head says that it is delimited. */
function bodies(text: string): string[] {
  const found: string[] = []
  for (let rest = text; rest !== '';) {
    const end = rest.indexOf('\r\n\r\n')
    const head = rest.slice(0, end)
    rest = rest.slice(end + 4)
    const length = Number(/content-length: (\d+)/i.exec(head)?.[1] ?? -1)
    let body = rest.slice(0, Math.max(0, length))
    rest = rest.slice(body.length)
    while (length < 0) {
      const size = /^([0-9a-f]+)\r\n/.exec(rest)!
      const chunk = rest.slice(size[0].length, size[0].length + Number.parseInt(size[1]!, 16))
      rest = rest.slice(size[0].length + chunk.length + 2)
      if (chunk === '') break
      body += chunk
    }
    found.push(body)
  }
  return found
}

const chunked = (...chunks: string[]) =>
  `Transfer-Encoding: chunked\r\n\r\n${[...chunks, ''].map((chunk) => `${chunk.length.toString(16)}\r\n${chunk}\r\n`).join('')}`
const sized = (body: string) => `Date: now\r\nContent-Length: ${body.length}\r\n\r\n${body}`

test('heads over HTTP/1.1 are finished once, and no body changes, however the bytes come', () => {
  for (let run = 0; run < 500; run++) {
    const awaited = new PendingHeaders()
    const answers = new Http1Responses(awaited)
    let sent = ''
    const write = (bytes: Buffer) => {
      sent += bytes.toString('latin1')
    }
    const expected: string[] = []
    for (let answer = 0; answer < 4; answer++) {
      const response = new Response()
      const isOpen = luck.chance(0.7)
      if (isOpen) awaited.announce(response, new AbortController().signal)
      const body = 'x-skein-answer: '.repeat(luck.below(4))
      const isChunked = luck.chance(0.5)
      const headers = [...response.headers].map(([name, value]) => `${name}: ${value}\r\n`).join('')
      const rest = isChunked ? chunked(...(body ? [body, 'more'] : ['more'])) : sized(body)
      expected.push(isChunked ? `${body}more` : body)
      const head = `HTTP/1.1 200 OK\r\nA: b\r\n${headers}`
      for (const piece of pieces(Buffer.from(head))) answers.pass(piece, write)
      if (isOpen) expect(sent).toEndWith('\r\nTransfer-Encoding: chunked\r\n\r\n')
      for (const piece of pieces(Buffer.from(rest))) answers.pass(piece, write)
    }
    expect(bodies(sent)).toEqual(expected)
    expect(awaited.size).toBe(0)
  }
})

test('a head whose client left is awaited no more', () => {
  const awaited = new PendingHeaders()
  const client = new AbortController()
  awaited.announce(new Response(), client.signal)
  client.abort()
  expect(awaited.size).toBe(0)
})

function frame(type: number, flags: number, stream: number, payload: Buffer): Buffer {
  const head = Buffer.alloc(9)
  head.writeUIntBE(payload.length, 0, 3)
  head[3] = type
  head[4] = flags
  head.writeUInt32BE(stream, 5)
  return Buffer.concat([head, payload])
}

test('over HTTP/2 the byte before a body is padding, and no other frame changes, however the bytes come', () => {
  for (let run = 0; run < 500; run++) {
    const answers = new Http2Responses()
    const given: Buffer[] = []
    const expected: Buffer[] = []
    const add = (bytes: Buffer, becomes = bytes) => {
      given.push(bytes)
      expected.push(becomes)
    }
    for (let stream = 1; stream < 12; stream += 2) {
      add(frame(1, 4, stream, Buffer.alloc(luck.below(40))))
      if (luck.chance(0.3)) add(frame(6, 0, 0, Buffer.alloc(8)))
      const body = Buffer.alloc(luck.below(300), luck.below(2))
      const first = luck.chance(0.5) ? Buffer.concat([firstByte, body]) : Buffer.concat([Buffer.from('{'), body])
      add(frame(0, 0, stream, first), frame(0, first[0] === 0 ? 8 : 0, stream, first))
      for (let more = luck.below(3); more > 0; more--) add(frame(0, 0, stream, Buffer.alloc(luck.integer(0, 2))))
      add(frame(0, 1, stream, Buffer.alloc(0)))
    }
    const sent: Buffer[] = []
    for (const piece of pieces(Buffer.concat(given))) answers.pass(piece, (bytes) => sent.push(Buffer.from(bytes)))
    expect(Buffer.concat(sent).equals(Buffer.concat(expected))).toBe(true)
  }
})

test('no marker is kept for a client that left before its response began', () => {
  const pending = new PendingHeaders()
  pending.announce(new Response(), AbortSignal.abort())
  expect(pending.size).toBe(0)
})
