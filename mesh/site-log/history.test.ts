import { expect, test } from 'bun:test'
import { ownLog } from './first-state.ts'
import { compareHistories, firstIndexOf, nextFork } from './history.ts'
import { entry, logOf } from './test/stored.ts'

test('histories are ordered by generation, number of takeovers, cause and place', () => {
  // All releases must agree on these numbers.
  const forks = [
    nextFork(0, 'follower', 0),
    nextFork(0, 'follower', 1),
    nextFork(0, 'leader', 0),
    nextFork(0, 'person', 1),
    nextFork(81, 'follower', 0),
  ]
  expect([firstIndexOf(0), ...forks]).toEqual([1, 48, 49, 64, 81, 96])
  const others = [
    { generation: 1, fork: 96 },
    { generation: 2, fork: 48 },
    { generation: 2, fork: 49 },
    { generation: 3, fork: 0 },
  ]
  expect(others.map((other) => Math.sign(compareHistories(other, others[1]!)))).toEqual([-1, 0, 1, 1])
})

test('a takeover keeps entries that may be committed, and gives all records a new version', () => {
  const { records, base } = ownLog({ ...logOf('ab'), entries: [entry(2), { ...entry(3), kind: 'configuration' }] }, 48)
  expect([JSON.parse(records), base.configuration.voters]).toEqual([
    [{ key: '2', value: '', version: firstIndexOf(48) }],
    ['a/1'],
  ])
})
