import { expect, test } from 'bun:test'
import { isHung, nextStall, noStall } from './responsiveness.ts'

/** The number of unanswered checks after which the process is hung. Each word has its threads' states at one check. */
function checksUntilHung(pattern: string): number {
  const samples = pattern.split(' ')
  let stall = noStall
  while (!isHung(stall)) stall = nextStall(stall, [...samples[stall.checks % samples.length]!])
  return stall.checks
}

test.each([
  ['stopped', 'TT', 3],
  ['deadlocked', 'SS', 3],
  ['waiting for a CPU', 'SR', 60],
  ['paging', 'DS', 60],
  ['working now and then', 'SS SS RS', 60],
])('a silent process that is %s (%s) is hung after %d checks', (_, pattern, checks) => {
  expect(checksUntilHung(pattern)).toBe(checks)
})
