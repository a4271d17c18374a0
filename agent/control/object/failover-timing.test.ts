import { expect, test } from 'bun:test'
import { claimAfterMs, claimCheckMs, sitePresentMs, unheardMs } from '../../../mesh/clock/mesh-timing.ts'
import { gracePeriodMs } from '../controller/node/lifecycle.ts'
import * as timing from './failover-timing.ts'

const onSlowClock = (ms: number): number => ms / (1 - timing.clockError)
const onFastClock = (ms: number): number => ms / (1 + timing.clockError)
const reportMs = (timing.silentRounds.peer + timing.reportRounds) * timing.roundMs

test('a working guard has frozen its pods within the silence that a fence proves', () => {
  expect(onSlowClock(timing.freezeAfterMs + timing.guardTickMs)).toBeLessThan(onFastClock(timing.provenSilenceMs))
})

// This sum has too little margin for `clockError`.
test('the watchdog resets a host before its fence is complete, even if the guard hangs at the end of the lease', () => {
  expect(timing.freezeAfterMs + timing.guardTickMs + timing.watchdogMs).toBeLessThan(timing.fencedAfterMs)
})

test('the agent replaces a hung guard before the watchdog resets the host', () => {
  expect(timing.guardHangsAfterMs).toBeGreaterThan(2 * timing.guardTickMs)
  expect(timing.guardHangsAfterMs + timing.confirmEveryMs + timing.guardTickMs).toBeLessThan(timing.watchdogMs)
})

test('the guard of a stopped agent can lose several probes before the lease expires', () => {
  expect(timing.probeAfterMs + 5 * timing.guardTickMs).toBeLessThan(timing.freezeAfterMs)
})

test('either server of a pair can claim the only vote before its lease expires', () => {
  const claimedMs = sitePresentMs + 2 * claimAfterMs + claimCheckMs
  expect(timing.confirmEveryMs + claimedMs + timing.guardTickMs).toBeLessThan(timing.freezeAfterMs)
})

test('slow rounds leave no gap that the router rule would take for a pulled cable', () => {
  expect(timing.slowRoundMs).toBeLessThan(timing.maxUnwitnessedMs)
})

test('the prediction allows for the report and for both steps of the fence', () => {
  expect(sitePresentMs + reportMs + 2 * timing.confirmEveryMs).toBeLessThan(timing.reactionMs)
})

test('a node that changes its parent in the mesh stays Ready', () => {
  expect(unheardMs).toBeLessThan(gracePeriodMs)
})

test('with grants, the first stage follows the freeze and the second follows the reset', () => {
  const { grantedLeaseMs, challengeEveryMs, leaseEndedAfterMs, fenceWaitMs } = timing
  expect([leaseEndedAfterMs, fenceWaitMs()]).toEqual([13_000, 25_000])
  expect(onSlowClock(grantedLeaseMs + challengeEveryMs)).toBeLessThan(onFastClock(leaseEndedAfterMs))
  for (const resetMs of [timing.grantedWatchdogMs, 20_000, 60_000])
    expect(onSlowClock(grantedLeaseMs + resetMs)).toBeLessThan(onFastClock(fenceWaitMs(resetMs)))
})

test('with grants, a hung guard is replaced before the reset, and the primary has the vote before its lease expires', () => {
  expect(timing.guardHangsAfterMs + 3 * timing.challengeEveryMs).toBeLessThan(timing.grantedWatchdogMs)
  expect(sitePresentMs + claimAfterMs + claimCheckMs + 2 * timing.challengeEveryMs).toBeLessThan(timing.grantedLeaseMs)
})
