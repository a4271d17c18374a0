import { expect, test } from 'bun:test'
import { ClusterClock } from '../clock/cluster-clock.ts'
import { Reporter } from './reporter.ts'

test.each([
  [2400, true],
  [20, false],
])('with a round trip of %d ms, a response after 2.5 s sets cluster time: %p', (roundTripMs, isCompared) => {
  let nowMs = 0
  const reporter = new Reporter({
    clock: new ClusterClock({ monotonicMs: () => nowMs, nowMs: () => nowMs }),
    send: () => true,
    roundTripMs: () => roundTripMs,
    describe: () => ({ isAlive: true, featureLevel: 1, links: [] }),
    essence: () => '',
    changed: () => {},
  })
  reporter.follow('leader')
  nowMs = 2500
  reporter.answered('leader', 1, { machineMs: 1250, clusterMs: 1250, isAgreed: true })
  expect(reporter.isCompared).toBe(isCompared)
})
