import { expect, test } from 'bun:test'
import * as timing from './mesh-timing.ts'

test('a late pulse still keeps open a NAT that forgets a mapping after 30 s', () => {
  expect(timing.missedPulseMs).toBeLessThan(30_000)
})

test('a pair keeps both votes while a server changes its parent, or one poll of the witness is lost', () => {
  expect(timing.unheardMs).toBeLessThan(timing.arbiterPatienceMs)
  expect(timing.witnessPollMs).toBeLessThan(timing.arbiterPatienceMs)
})

test('the head start of the preferred server outlasts the interval between checks', () => {
  expect(timing.claimCheckMs).toBeLessThan(timing.claimAfterMs)
})

test('the times that Raft counts are whole ticks', () => {
  for (const ms of [timing.pulseMs, timing.pulseResponseMs, timing.siteHeartbeatMs, timing.claimCheckMs])
    expect(ms % timing.raftTickMs).toBe(0)
})
