import { expect, test } from 'bun:test'
import { Random } from '../../../test/random/random.ts'
import { firstByte } from '../request/http-version.ts'
import { Http2Responses } from './early-headers.ts'

const luck = new Random(1)

/** Pieces as a socket may give them. */
function* pieces(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length;) {
    const end = Math.min(bytes.length, at + luck.integer(1, luck.chance(0.5) ? 4 : 200))
    yield Buffer.from(bytes.subarray(at, end))
    at = end
  }
}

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
