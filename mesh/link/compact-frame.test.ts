import { expect, test } from 'bun:test'
import { decodeCompactFrame } from './compact-frame.ts'
import type { Frame } from './frame.ts'
import { encodeFrame } from './frame-codec.ts'
import { LinkViolation } from './violation.ts'

const acknowledgement = [2 ** 48 - 1, 128] as const
const payload = Buffer.alloc(0)

test.each<Frame>([
  { kind: 'data', lane: 1, seq: 2 ** 40, protocol: 200, messageBytes: 4_000_000, isLast: false, payload },
  { kind: 'data', lane: 0, seq: 0, protocol: 0, isLast: true, payload },
  { kind: 'acknowledgement' },
  { kind: 'ping', token: 2 ** 32 - 1, rttUs: 600_000 },
  { kind: 'pong', token: 127 },
  { kind: 'use', choice: 3 },
  { kind: 'demand', state: 'closing' },
])('a compact $kind frame is read as written, and refused if it is cut short', (frame) => {
  const bytes = encodeFrame(frame, acknowledgement)
  expect(decodeCompactFrame(bytes)).toEqual({ frame, acknowledgement })
  for (let length = 1; length < bytes.length; length++) {
    expect(() => decodeCompactFrame(bytes.subarray(0, length))).toThrow(LinkViolation)
  }
})

test('kinds and states of later releases are ignored', () => {
  expect(decodeCompactFrame(Buffer.of(0x8f))).toBeUndefined()
  expect(decodeCompactFrame(Buffer.of(0x85, 0, 0, 9))).toBeUndefined()
})
