import { expect, test } from 'bun:test'
import { momentOf } from './moment.ts'

const now = new Date(2026, 2, 1, 9, 30)
const local = (...[month, day, hours = 0, minutes = 0]: number[]) => ({
  timeMs: new Date(2026, month!, day, hours, minutes).getTime(),
})

test.each([
  ['1234', { revision: 1234 }],
  ['now', { timeMs: now.getTime() }],
  ['-2h', local(2, 1, 7, 30)],
  ['90m', local(2, 1, 8, 0)],
  ['yesterday 14:00', local(1, 28, 14)],
  ['Yesterday', local(1, 28)],
  ['Tuesday 14:00', local(1, 24, 14)],
  ['sunday', local(1, 22)],
  ['90m ago', local(2, 1, 8, 0)],
  ['08:05:07', { timeMs: local(2, 1, 8, 5).timeMs + 7000 }],
  ['Jan 31, 2026, 8:05:00\u202fPM', local(0, 31, 20, 5)],
  ['Saturday, 31 January 2026', local(0, 31)],
  ['today', local(2, 1)],
  ['8:05', local(2, 1, 8, 5)],
  ['2026-01-31', local(0, 31)],
  ['2026-01-31 08:00', local(0, 31, 8)],
  ['2026-01-31T08:00:00Z', { timeMs: Date.UTC(2026, 0, 31, 8) }],
  ['2026-01-31 08:00 +02:00', { timeMs: Date.UTC(2026, 0, 31, 6) }],
])('%s is a moment', (text, moment) => {
  expect(momentOf(text, now)).toEqual(moment)
})

test.each([
  '',
  'tomorrow',
  'Feb 30, 2026',
  '25:00',
  '8:61',
  'yesterday 2',
  '2026-13-01',
  '99999999999999999',
  '--all',
  'deployment/web',
])('"%s" is none', (text) => {
  expect(momentOf(text, now)).toBeUndefined()
})
