import { expect, test } from 'bun:test'
import { durationMs, flagDurationMs } from './duration.ts'

test('flags combine units, and settings of the cluster take one unit', () => {
  expect(['1h30m', '1d12h'].map(flagDurationMs)).toEqual([5_400_000, 129_600_000])
  expect(durationMs('1h30m')).toBeUndefined()
  for (const parse of [flagDurationMs, durationMs]) {
    expect(['0s', '090s', '999999d'].map(parse)).toEqual([0, 90_000, 999_999 * 86_400_000])
    for (const text of ['', '0', '5', '-1s', '1.5h', '5ms', '1h 5m', '1w', 'h']) expect(parse(text)).toBeUndefined()
  }
})
