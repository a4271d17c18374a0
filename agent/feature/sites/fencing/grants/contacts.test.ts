import { expect, test } from 'bun:test'
import { challengeEveryMs, suspectAfterMs } from '../../../../control/object/failover-timing.ts'
import type { GuardFiles } from '../guard/files.ts'
import { msUntilSuspicion } from './contacts.ts'

const nowMs = 100_000
const waitWith = (grantedMs?: Record<string, number>) =>
  msUntilSuspicion({ nowMs: () => nowMs, report: grantedMs && { contacts: { grantedMs } } } as GuardFiles, ['b', 'c'])

test('the agent sleeps until the oldest challenge is overdue', () => {
  expect(waitWith({ b: nowMs - 100, c: nowMs - 700, removed: 0 })).toBe(suspectAfterMs - 700)
})

test('it reads every report of its guard while a server is silent or unknown', () => {
  expect(waitWith({ b: nowMs, c: nowMs - suspectAfterMs })).toBe(challengeEveryMs)
  expect(waitWith({ b: nowMs })).toBe(challengeEveryMs)
  expect(waitWith()).toBe(challengeEveryMs)
})
