import { expect, test } from 'bun:test'
import { nextTimeMs, parseSchedule } from './schedule.ts'

// Source: github.com/robfig/cron/v3, spec_test.go TestNext and parser_test.go.
test.each([
  ['0/15 * * * *', '2012-07-09T14:45:00Z', '2012-07-09T15:00:00Z'],
  ['0/15 * * * *', '2012-07-09T14:59:59Z', '2012-07-09T15:00:00Z'],
  ['20-35/15 * * * *', '2012-07-09T23:46:00Z', '2012-07-10T00:20:00Z'],
  ['0 0 9 jul ?', '2011-07-09T23:35:00Z', '2012-07-09T00:00:00Z'],
  ['0 0 31 dec ?', '2012-07-09T23:35:00Z', '2012-12-31T00:00:00Z'],
  ['0 0 29 Feb ?', '2012-07-09T23:35:00Z', '2016-02-29T00:00:00Z'],
  ['* * * * Mon', '2012-07-15T12:00:00Z', '2012-07-16T00:00:00Z'],
  ['0 0 13 * Fri', '2012-07-09T00:00:00Z', '2012-07-13T00:00:00Z'],
  ['0 0 1,15 * Sun', '2012-07-15T01:00:00Z', '2012-07-22T00:00:00Z'],
  ['@hourly', '2012-07-09T14:45:00Z', '2012-07-09T15:00:00Z'],
  ['@monthly', '2012-07-09T14:45:00Z', '2012-08-01T00:00:00Z'],
  ['@every 90m', '2012-07-09T14:45:00Z', '2012-07-09T16:15:00Z'],
  ['@every 1.5h', '2012-07-09T14:45:00Z', '2012-07-09T16:15:00Z'],
])('%s after %s', (text, after, next) => {
  expect(nextTimeMs(parseSchedule(text), Date.parse(after))).toBe(Date.parse(next))
})

// The clocks of New York went from 02:00 to 03:00 on 11 March 2012, and from 02:00 back to 01:00 on 4 November.
test.each([
  ['30 2 * * *', 'America/New_York', '2012-03-10T03:00:00-05:00', '2012-03-12T02:30:00-04:00'],
  ['0 * * * *', 'America/New_York', '2012-03-11T01:00:00-05:00', '2012-03-11T03:00:00-04:00'],
  ['0 3 * * *', 'America/New_York', '2012-03-11T00:00:00-05:00', '2012-03-11T03:00:00-04:00'],
  ['30 1 4 Nov ?', 'America/New_York', '2012-11-04T01:45:00-04:00', '2012-11-04T01:30:00-05:00'],
  ['0 * * * *', 'America/New_York', '2012-11-04T01:00:00-04:00', '2012-11-04T01:00:00-05:00'],
  ['0 0 * * *', 'America/New_York', '2012-11-04T00:00:00-04:00', '2012-11-05T00:00:00-05:00'],
  ['0 9 * * 1-5', 'Asia/Kolkata', '2026-01-02T10:00:00+05:30', '2026-01-05T09:00:00+05:30'],
  ['0 0 1 * *', 'Pacific/Auckland', '2026-01-31T12:00:00Z', '2026-02-28T11:00:00Z'],
  // Midnight did not exist on 4 November 2018.
  ['0 0 * * *', 'America/Sao_Paulo', '2018-11-03T12:00:00-03:00', '2018-11-05T00:00:00-02:00'],
  ['0 9 * * *', 'America/Sao_Paulo', '2018-11-03T12:00:00-03:00', '2018-11-04T09:00:00-02:00'],
])('%s in %s after %s', (text, timeZone, after, next) => {
  const found = nextTimeMs(parseSchedule(text), Date.parse(after), timeZone)
  expect(new Date(found!).toISOString()).toBe(new Date(next).toISOString())
})

test('what never comes, and what is no schedule', () => {
  expect(nextTimeMs(parseSchedule('0 0 30 Feb ?'), 0)).toBeUndefined()
  for (const text of [
    '',
    '* * * *',
    '* * * * * *',
    '60 * * * *',
    '61 25 * * 9',
    '* * * * 1-7',
    '* * 0 * *',
    '* 5-1 * * *',
    '*/0 * * * *',
    'x * * * *',
    '1/2/3 * * * *',
    '* 24 * * *',
    '@often',
    '@every 5',
  ]) {
    expect(() => parseSchedule(text)).toThrow()
  }
})
