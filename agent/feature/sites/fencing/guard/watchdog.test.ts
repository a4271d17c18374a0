/** Plain files stand for the devices. test/cluster/hung-server.long.ts has the kernel's softdog. */
import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freezeAfterMs, resetHostAfterMs, watchdogMs } from '../../../../control/object/failover-timing.ts'
import { grants } from '../protocol/grants.ts'
import { expiredLease } from '../protocol/lease.ts'
import { warningsOf } from '../status.ts'
import { addWatchdog } from '../test/plain-watchdog.ts'
import { tick } from './tick.ts'
import { Watchdog } from './watchdog.ts'

let root: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skein-watchdog-'))
})
afterEach(() => rmSync(root, { recursive: true }))
const written = (path: string) => readFileSync(path, 'latin1')

test('a chipset that resets at the second expiry is in time, wherever in the lease the guard hangs', () => {
  addWatchdog(root, 0, 'iTCO_wdt')
  let seconds = 30
  const watchdog = new Watchdog(root, (_, wanted) => (seconds = wanted))
  const order = { pods: [{ freezer: 'db' }] as never, confirmedMs: 0, hosts: { b: '192.168.7.3' } }
  for (let atMs = 0; atMs < freezeAfterMs; atMs += 500) {
    const facts = { atMs, nowMs: atMs, order, isExempt: false, isLeaving: false, replies: [] }
    watchdog.set(tick({ lease: expiredLease, frozen: [] }, facts).resetWithinMs)
    expect(atMs + 2000 * seconds).toBeLessThanOrEqual(freezeAfterMs + watchdogMs)
    if (atMs < 3000) expect(seconds).toBe(12)
  }
  watchdog.set(undefined)
})

test.each([
  ['only raises an alarm', 'iamt_wdt', 0, 6, 'V'],
  ['rounds the timeout up', 'slow', 0, 60, 'V'],
  ['refuses the timeout', 'fixed', 0, undefined, 'V'],
  ['cannot be stopped', 'iTCO_wdt', 1, 6, ''],
])('a device that %s gives a warning, until softdog appears', (_, identity, nowayout, seconds, expected) => {
  const first = addWatchdog(root, 0, identity, nowayout)
  const watchdog = new Watchdog(root, seconds ? () => seconds : undefined)
  watchdog.set(watchdogMs)
  expect(warningsOf({ watchdogProblem: watchdog.problem })).toMatchObject([{ code: 'fencing-no-watchdog' }])
  addWatchdog(root, 1)
  for (let count = 0; count < 5; count++) watchdog.set(watchdogMs)
  expect([watchdog.problem, written(first)]).toEqual([undefined, expected])
  watchdog.set(undefined)
})

test('softdog gets a minute only from a guard that leaves CSI volumes behind', () => {
  addWatchdog(root, 0)
  const timeouts: number[] = []
  const watchdog = new Watchdog(root, (_, seconds) => timeouts.push(seconds) && seconds)
  for (const withinMs of [24_000, resetHostAfterMs, undefined]) watchdog.set(withinMs)
  expect(timeouts).toEqual([12, 60])
})

test('softdog and the first device stay armed when the guard is killed', () => {
  const devices = [addWatchdog(root, 0, 'iTCO_wdt'), addWatchdog(root, 1, 'other'), addWatchdog(root, 2)]
  const watchdog = new Watchdog(root, (_, seconds) => seconds)
  watchdog.set(watchdogMs)
  expect(devices.map(written)).toEqual(['.', '', '.'])
  watchdog.set(undefined)
})

test("an exempt guard disarms its predecessor's device once", () => {
  const [device, watchdog] = [addWatchdog(root), new Watchdog(root)]
  for (let count = 0; count < 10; count++) watchdog.set(undefined)
  expect([watchdog.problem, written(device)]).toEqual([undefined, 'V'])
})

test.each([
  ['Software Watchdog', 1, 10, 10_000],
  ['iTCO_wdt', 3, 5, 10_000],
  ['slow', 15, 15, 30_000],
  ['too slow', 60, 60, undefined],
])('after the switch to grants, the device "%s" has a known reset time', (identity, least, timeout, resetMs) => {
  const device = addWatchdog(root, 1, identity)
  let seconds = 0
  const watchdog = new Watchdog(root, (_, wanted) => (seconds = Math.max(least, wanted)))
  watchdog.set(watchdogMs)
  watchdog.set(10_000, grants)
  expect([seconds, watchdog.resetMs, written(device).at(-1)]).toEqual([timeout, resetMs, resetMs ? '.' : 'V'])
  watchdog.set(18_000, grants)
  if (identity === 'Software Watchdog') expect(seconds).toBe(12)
  watchdog.set(undefined)
})

test('a guard without pods stays for its peers, and does not promise to be armed', () => {
  const order = { pods: [], confirmedMs: 0, peers: { self: 'a', others: {} } }
  const facts = { atMs: 50_000, nowMs: 50_000, order, isExempt: false, isLeaving: false, replies: [] }
  const { exits, challenges, resetWithinMs, state } = tick({ lease: expiredLease, frozen: [] }, facts)
  expect([exits, challenges, resetWithinMs, state.armedUntilMs]).toEqual([false, true, undefined, 0])
})
