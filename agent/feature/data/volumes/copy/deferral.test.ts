import { expect, test } from 'bun:test'
import { nextVersion, type Version } from '../decision/lineage.ts'
import { mayDefer } from './deferral.ts'
import type { Freshness } from './lag.ts'
import type { Ledger } from './ledger.ts'

const writer = { node: 's1', run: 'a', epoch: 1 }
const one = nextVersion(undefined, { ...writer, takenAtMs: 0 })
const two = nextVersion(one, { ...writer, takenAtMs: 3000 })
const twoOfSet = { ...two, set: ['v', 'w'] }

const offer = (current?: Version, nowMs = 3000): Freshness => ({
  epoch: 1,
  nowMs,
  current: current?.name,
  currentUntilMs: {},
})
const sending = (newest: Version, pending?: Version): Ledger['primary'] => ({
  epoch: 1,
  copies: { s2: { bases: [], newest, pending } },
  currentUntilMs: {},
})
const primary: Ledger = { versions: [one], head: one, primary: sending(one) }
const copy: Ledger = { versions: [one], settled: one.name, freshness: offer() }
const received: Ledger = { ...copy, versions: [one, two] }

test.each<[string, Ledger, Partial<Ledger>]>([
  ['a version that is not being sent', primary, { versions: [one, two], head: two }],
  ['the offer before a stream', copy, { freshness: offer(two) }],
  ['the offer after a stream', received, { versions: [two], settled: two.name, freshness: offer(two) }],
])('defers %s', (_, stored, change) => {
  expect(mayDefer(stored, { ...stored, ...change })).toBe(true)
})

test.each<[string, Ledger, Partial<Ledger>]>([
  ['a version that is about to be sent', primary, { primary: sending(one, two) }],
  ['what a copy has confirmed', primary, { primary: sending(two) }],
  ['a version of a set', primary, { versions: [one, twoOfSet], head: twoOfSet }],
  ['a demotion', primary, { primary: undefined }],
  ['damage', primary, { isDamaged: true }],
  ['a received version', copy, { versions: [one, two], freshness: offer(two) }],
  ['the removal of the newest version', received, { versions: [one], freshness: offer(one) }],
  ['a complete set', { ...copy, versions: [one, twoOfSet] }, { settled: two.name, freshness: offer(two) }],
  ['that a copy is no longer current', { ...copy, freshness: offer(one) }, { freshness: offer(two) }],
  ['an offer to a current copy', { ...copy, freshness: offer(one) }, { freshness: offer(one, 9000) }],
  ['the end of a long transfer', { ...received, freshness: offer(undefined, 6e5) }, { freshness: offer(two, 6e5) }],
  ['that a copy is far behind', copy, { freshness: offer(two, 60_000) }],
  ['the lag during a transfer', copy, { freshness: offer(undefined, 13_000) }],
  ['a new epoch', copy, { freshness: { ...offer(one), epoch: 2 } }],
])('stores %s at once', (_, stored, change) => {
  expect(mayDefer(stored, { ...stored, ...change })).toBe(false)
})
