import { afterEach, beforeEach, expect, jest, test } from 'bun:test'
import { systemClock } from '../../clock/clock.ts'
import type { Connection, LinkTransport } from '../transport.ts'
import { PeerDials } from './peer-dials.ts'

const minuteMs = 60_000
const addresses = { udp: ['192.168.1.5:7946', '10.0.0.5:7946', '203.0.113.5:7946'], webSocket: [] }

beforeEach(() => jest.useFakeTimers())
afterEach(() => jest.useRealTimers())

/** Dials over a transport that never connects. */
function failingDials(isAbsent = false) {
  let nowMs = 0
  const attempts: { atMs: number; udp: string[] }[] = []
  const dial: LinkTransport['dial'] = (_peer, { udp }) => void attempts.push({ atMs: nowMs, udp })
  const dials = new PeerDials(
    {
      peer: 'b',
      addresses,
      transports: [{ dial } as LinkTransport],
      isLocalAddress: (host) => host.startsWith('192.168.'),
      clock: { ...systemClock, monotonicMs: () => nowMs },
      random: () => 1,
    },
    { isAbsent: () => isAbsent, isPending: () => false, opened() {}, failed() {} },
  )
  /** Returns the last delay between two dials, in seconds. */
  const pass = (ms: number): number => {
    for (const endMs = nowMs + ms; nowMs < endMs;) {
      nowMs += 1000
      jest.advanceTimersByTime(1000)
    }
    return (attempts.at(-1)!.atMs - attempts.at(-2)!.atMs) / 1000
  }
  return { dials, attempts, pass }
}

test('redials slow down from 15 s to 5 min, sooner for an absent peer, and are reset when it may be back', () => {
  const { dials, pass } = failingDials()
  dials.unconnected('standing')
  expect([pass(2 * minuteMs), pass(60 * minuteMs)]).toEqual([15, 300])
  dials.retrySoon()
  expect(pass(2 * minuteMs)).toBe(15)
  dials.unconnected(undefined)

  const absent = failingDials(true)
  absent.dials.unconnected('standing')
  expect(absent.pass(25 * minuteMs)).toBe(300)
})

test('attempts at a better path slow down to one an hour, and mostly skip private addresses of other networks', () => {
  const { dials, attempts, pass } = failingDials()
  dials.connected({ pathKind: 'relayed' } as Connection, undefined, true)
  expect(pass(180 * minuteMs)).toBe(3600)
  expect(attempts.map(({ udp }) => udp.length)).toEqual([3, 2, 2, 2, 3, 2, 2, 2])
})

test('an end that does not want the link does not try to improve a WebSocket, and an idle link is not dialled', () => {
  const { dials, attempts } = failingDials()
  dials.connected({ pathKind: 'websocket' } as Connection, undefined, false)
  jest.advanceTimersByTime(minuteMs)
  dials.unconnected(undefined)
  dials.retrySoon()
  expect(attempts).toEqual([])
})
