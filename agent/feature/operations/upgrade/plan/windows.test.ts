import { expect, test } from 'bun:test'
import { isWindowOpen } from '../../../../framework/bulk/windows.ts'
import { upgradeSchema } from '../model/settings.ts'

const { windows = [] } = upgradeSchema.read({
  windows: 'berlin Sat-Sun 22:00-04:00 Europe/Berlin\n# comment\n* mon,wed 00:00-24:00 Asia/Kolkata',
})

test.each([
  ['berlin', '2030-01-05T20:59Z', false],
  ['berlin', '2030-01-05T21:00Z', true],
  ['berlin', '2030-07-06T20:00Z', true],
  ['berlin', '2030-01-07T02:59Z', true],
  ['berlin', '2030-01-07T03:00Z', false],
  ['other', '2030-01-07T18:29Z', true],
  ['other', '2030-01-07T18:30Z', false],
])('%s at %s is open: %p', (site, time, isOpen) => {
  expect(isWindowOpen(windows, site, Date.parse(time))).toBe(isOpen)
})

// On 31 March 2030 Berlin's clocks go from 02:00 to 03:00, at 01:00 UTC. On 27 October they go back, also at 01:00 UTC.
test.each([
  ['sun 02:00-03:00 Europe/Berlin', '2030-03-31', '01:00', 60],
  ['daily 02:15-02:45 Europe/Berlin', '2030-03-31', '01:15', 30],
  ['sun 02:00-04:00 Europe/Berlin', '2030-03-31', '01:00', 60],
  ['sun 01:00-02:30 Europe/Berlin', '2030-03-31', '00:00', 60],
  ['sun 02:00-03:00 Europe/Berlin', '2030-10-27', '00:00', 120],
  ['sun 02:00-03:00 America/Vancouver', '2030-01-06', '09:00', 60],
  ['sun 02:00-03:00 -01:30', '2030-01-06', '03:30', 60],
])('%s opens on %s at %s UTC for %d minutes', (line, day, time, length) => {
  const { windows = [] } = upgradeSchema.read({ windows: `* ${line}` })
  const minutesFrom = (start: string, count: number): number[] =>
    Array.from({ length: count }, (_, minute) => Date.parse(`${day}T${start}Z`) + minute * 60_000)
  const open = minutesFrom('00:00', 1440).filter((timeMs) => isWindowOpen(windows, 'shop', timeMs))
  expect(open).toEqual(minutesFrom(time, length))
})

test.each([
  ['* daily 02:00-04:00', 'a site or'],
  ['* monday 02:00-04:00 UTC', 'days'],
  ['* daily 02:00-02:00 UTC', 'two different times'],
  ['* daily 02:00-25:00 UTC', 'two different times'],
  ['* daily 02:00-04:00 Mars/Base', 'a time zone'],
])('%s is refused', (windows, expected) => {
  expect(() => upgradeSchema.read({ windows })).toThrow(`line 1: expected ${expected}`)
})
