import { expect, test } from 'bun:test'
import { switching } from './arp.ts'
import { answersNeeded, expiredLease, mayRun, reportsNeeded, withConfirmation } from './lease.ts'

const hostsOf = (names: string) => Object.fromEntries([...names].map((name) => [name, '']))
const lease = withConfirmation(expiredLease, 10_000)

test.each([
  ['b', 1, 1],
  ['bc', 1, 2],
  ['bcd', 2, 2],
  ['bcde', 2, 3],
])('the hosts %s: %d answers keep a lease, and %d reports fence', (names, answers, reports) => {
  expect([answersNeeded(hostsOf(names)), reportsNeeded(hostsOf(names))]).toEqual([answers, reports])
})

test.each<[string, string | undefined, Record<string, number>, number]>([
  ['no answer', 'b', {}, 25_000],
  ['an answer', 'b', { b: 24_999 }, 39_999],
  ['an answer after the expiry', 'b', { b: 25_000 }, 25_000],
  ['an answer before the confirmation', 'b', { b: 5000 }, 25_000],
  ['answers of a minority', 'bcd', { b: 20_000, x: 20_000 }, 25_000],
  ['answers of a majority', 'bcd', { b: 20_000, c: 21_000 }, 35_000],
  ['an answer while the hosts change', undefined, { b: 20_000 }, 25_000],
])('the end of a lease with %s', (_, names, answers, endMs) => {
  const replies = Object.entries(answers).map(([host, askedMs]) => ({ host, askedMs }))
  const extended = switching.extendLease(lease, { replies, nowMs: Infinity })
  const hosts = names ? hostsOf(names) : undefined
  expect([endMs - 1, endMs].map((atMs) => mayRun(extended, hosts, atMs, switching.leaseMs))).toEqual([true, false])
})

test('a host boots without a lease, and an old confirmation does not shorten a lease', () => {
  expect(mayRun(expiredLease, hostsOf('b'), 0, switching.leaseMs)).toBe(false)
  expect(withConfirmation(lease, 5000)).toEqual(lease)
})
