import { expect, test } from 'bun:test'
import { descendsFrom, nextVersion, type Version } from '../decision/lineage.ts'
import { compareVersions, promotableVersion, setOf, streamRefusal, versionToSend } from './decisions.ts'
import { duringTransfer, lossBoundSeconds } from './lag.ts'
import type { Ledger } from './ledger.ts'
import { listCopies, pruneVersions } from './retention.ts'

const after = (previous: Version | undefined, node = 'a', epoch = 1) =>
  nextVersion(previous, { node, run: 'x', epoch, takenAtMs: (previous?.takenAtMs ?? 0) + 60_000, set: ['data', 'wal'] })
const v1 = after(undefined)
const v2 = after(v1)
const v3 = after(v2)

test('a copy takes streams only from the primary of the current epoch', () => {
  const view = { node: 'b', state: { epoch: 2, primary: 'a', copies: ['b'] }, diskEpoch: 2, hasData: false }
  const primary = { node: 'a', epoch: 2 }
  expect(streamRefusal(view, primary)).toBeUndefined()
  expect(streamRefusal(view, { node: 'a', epoch: 1 })).toContain('has seen epoch 2')
  expect(streamRefusal(view, { node: 'a', epoch: 3 })).toContain('not yet learned')
  expect(streamRefusal(view, { node: 'c', epoch: 2 })).toContain('only from the primary')
  expect(streamRefusal({ ...view, diskEpoch: 3 }, primary)).toContain('has seen epoch 3')
  expect(streamRefusal({ ...view, node: 'c' }, primary)).toContain('not listed')
  expect(streamRefusal({ ...view, hasData: true }, primary)).toContain('not yet saved')
})

test('versions after the fork have diverged, also within one epoch', () => {
  for (const epoch of [1, 2]) {
    const { lineage } = after(after(after(v1, 'b', epoch), 'b', epoch), 'b', epoch)
    expect(compareVersions([v1, v2, v3], lineage)).toEqual({ remaining: [v1], diverged: v3 })
    expect(compareVersions([v2], lineage)).toEqual({ remaining: [v2], diverged: v2 })
    expect(compareVersions([v1], lineage)).toEqual({ remaining: [v1] })
  }
})

test('a lineage forgets its oldest writers, whose versions then count as diverged', () => {
  let head = v1
  for (let epoch = 2; epoch < 100; epoch++) head = after(head, 'b', epoch)
  expect(Object.keys(head.lineage)).toHaveLength(64)
  expect([descendsFrom(head.lineage, head), descendsFrom(head.lineage, v1)]).toEqual([true, false])
})

test('a version is promotable once its whole set has arrived', () => {
  const choose = (versions: Version[], settled = v1, isPrimary = false) =>
    promotableVersion('data', [v1, v2], settled.name, new Map([['wal', { versions, isPrimary }]]))
  const alone = { ...v3, set: undefined }
  expect(choose([v1])).toBe(v1)
  expect(choose([v1, v2])).toBe(v2)
  expect(choose([v1, v3])).toBe(v1)
  expect(choose([v3], v2)).toBe(v2)
  expect(choose([alone])).toBe(v2)
  expect(choose([alone], v1, true)).toBe(v1)
})

test('the volumes of a set are sent in step', () => {
  const at = (newest: Version, pending?: Version) => ({ versions: [v1, v2, v3], copy: { bases: [], newest, pending } })
  expect(versionToSend(at(v1), [at(v1)])).toBe(v3)
  expect(versionToSend(at(v1), [at(v1, v2)])).toBe(v2)
  expect(versionToSend(at(v2), [at(v1, v2)])).toBeUndefined()
  expect(versionToSend(at(v1, v2), [])).toBe(v2)
  expect(versionToSend(at(v3), [])).toBeUndefined()
  expect(setOf('c', new Map(Object.entries({ a: ['p'], b: ['p', 'q'], c: ['q'], d: ['r'] })))).toEqual(['a', 'b', 'c'])
})

test('a new primary keeps the bases of copies that have not answered, until it gives them up', () => {
  const ledger: Ledger = { versions: [v1], head: v1 }
  listCopies(ledger, 2, ['b'])
  Object.assign(ledger, { versions: [v1, v2, v3], head: v3 })
  pruneVersions(ledger, ['b'], () => [])
  expect(ledger.versions).toEqual([v1, v3])
  pruneVersions(ledger, [], () => [])
  expect(ledger.versions).toEqual([v3])
})

test('the loss is bounded by the last check, not by the age of the snapshot', () => {
  const nowMs = 30 * 86_400_000
  const idle = { epoch: 1, nowMs: v1.takenAtMs, current: v1.name, currentUntilMs: {} }
  const written = { epoch: 1, nowMs, current: v2.name, currentUntilMs: { [v1.name]: nowMs - 60_000, [v2.name]: nowMs } }
  const known = { version: v1, freshness: idle, epoch: 1, everySeconds: 60, nowMs }
  expect(lossBoundSeconds(known)).toBe(60)
  expect(lossBoundSeconds({ ...known, freshness: written })).toBe(120)
  expect(lossBoundSeconds({ ...known, freshness: duringTransfer(written, 600_000) })).toBe(720)
  expect(lossBoundSeconds({ ...known, version: v2, freshness: duringTransfer(written, 600_000) })).toBe(660)
  expect(lossBoundSeconds({ ...known, behindSince: new Date(nowMs - 3600_000).toISOString() })).toBe(3600)
  // The primary died before it could remove the entry of a copy that had caught up.
  expect(lossBoundSeconds({ ...known, behindSince: new Date(v1.takenAtMs - 1).toISOString() })).toBe(60)
  expect(lossBoundSeconds({ ...known, epoch: 2 })).toBeUndefined()
})
