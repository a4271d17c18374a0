import { expect, test } from 'bun:test'
import { gracePeriodMs } from '../../control/controller/node/lifecycle.ts'
import { agentHangsAfterMs, guardTickMs } from '../../control/object/failover-timing.ts'
import { hangTimeoutMs, type KeepAlive, keepAliveMs, nextKeepAlive, timeoutMsOf } from './watchdog.ts'

const steady = (count: number): [number, number][] => Array.from({ length: count }, () => [5000, 3])

test.each<[string, [afterMs: number, newFaults: number][], number]>([
  ['keeps up', steady(3), 40_000],
  ['was late', [[11_000, 0], ...steady(23)], 120_000],
  ['was paging', [[5000, 500], ...steady(1)], 120_000],
  ['has kept up for two minutes since', [[11_000, 500], ...steady(24)], 40_000],
])('the timeout of an agent that %s', (_, steps, timeoutMs) => {
  let last: KeepAlive = { atMs: 0, majorFaults: 0, overloadedMs: Number.NEGATIVE_INFINITY }
  for (const [afterMs, faults] of steps) last = nextKeepAlive(last, last.atMs + afterMs, last.majorFaults + faults)
  expect(timeoutMsOf(last)).toBe(timeoutMs)
})

test('systemd acts after the guard, and before the pods leave their Services', () => {
  expect(hangTimeoutMs - keepAliveMs).toBeGreaterThan(agentHangsAfterMs + 2 * guardTickMs)
  expect(hangTimeoutMs + keepAliveMs).toBeLessThan(gracePeriodMs)
})
