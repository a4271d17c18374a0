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

test.each([
  ['* daily 02:00-04:00', 'a site or'],
  ['* monday 02:00-04:00 UTC', 'days'],
  ['* daily 02:00-02:00 UTC', 'two different times'],
  ['* daily 02:00-25:00 UTC', 'two different times'],
  ['* daily 02:00-04:00 Mars/Base', 'a time zone'],
])('%s is refused', (windows, expected) => {
  expect(() => upgradeSchema.read({ windows })).toThrow(`line 1: expected ${expected}`)
})
