import { expect, test } from 'bun:test'
import { isRetentionDue } from './retention-schedule.ts'

test.each([
  ['a busy node runs every minute', 1000, 1, false, true],
  ['an idle node waits', 60, 359, false, false],
  ['an idle node runs after six hours', 0, 360, false, true],
  ['a failure is not retried at once', 0, 59, true, false],
  ['a failure is retried after an hour', 0, 60, true, true],
])('%s', (_, operations, minutes, needsRetry, isDue) => {
  expect(isRetentionDue(operations, minutes * 60_000, needsRetry)).toBe(isDue)
})
