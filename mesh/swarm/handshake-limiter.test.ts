import { expect, test } from 'bun:test'
import { HandshakeLimiter } from './handshake-limiter.ts'

const admitted = (limiter: HandshakeLimiter, host: string, count: number, nowMs: number) =>
  Array.from({ length: count }, () => limiter.tryAcquire(host, nowMs)).filter(Boolean).length

test('one address cannot take all the room, and many together have a bound in ten seconds', () => {
  const limiter = new HandshakeLimiter()
  expect(admitted(limiter, '51.10.0.1', 1000, 0)).toBe(512)
  expect(admitted(limiter, '51.10.0.2', 1000, 9_000)).toBe(512)
  expect(admitted(limiter, '51.10.0.3', 1000, 9_000)).toBe(512)
  expect(admitted(limiter, '51.10.0.4', 500, 9_000)).toBe(500)
  expect(admitted(limiter, '51.10.0.5', 100, 9_999)).toBe(12)
  expect(admitted(limiter, '51.10.0.1', 1000, 10_000)).toBe(512)
})
