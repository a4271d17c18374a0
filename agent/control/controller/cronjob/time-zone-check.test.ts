import { expect, test } from 'bun:test'
import { timeZoneCheck } from './time-zone-check.ts'

test.each<[Record<string, string>, string | undefined, boolean]>([
  [{ schedule: '0 3 * * *' }, 'Europe/Berlin', true],
  [{ schedule: '@daily' }, 'Europe/Berlin', true],
  [{ schedule: '*/5 * * * *' }, 'Europe/Berlin', false],
  [{ schedule: '0 3 * * *', timeZone: 'UTC' }, 'Europe/Berlin', false],
  [{ schedule: '0 3 * * *' }, undefined, false],
])('%j on a server in %p gets a warning: %p', async (spec, zone, warns) => {
  const check = timeZoneCheck(() => zone)
  const object = { apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name: 'night' }, spec }
  const findings = check.matches(object) ? await check.inspect(object, () => true) : []
  expect(findings.map(({ message }) => message)).toEqual(warns ? [expect.stringMatching(/UTC.*Europe\/Berlin/)] : [])
})
