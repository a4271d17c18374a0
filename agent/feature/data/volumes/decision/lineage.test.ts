import { expect, test } from 'bun:test'
import { descendsFrom, isBeforeLineage, nextVersion } from './lineage.ts'

const facts = { node: 'a', run: 'first', epoch: 1, takenAtMs: 0 }
const first = nextVersion(undefined, facts)

test('two runs that continue the same version diverge', () => {
  const [one, other] = [nextVersion(first, { ...facts, set: ['v'] }), nextVersion(first, { ...facts, run: 'other' })]
  expect([first, one, other].map((version) => descendsFrom(one.lineage, version))).toEqual([true, true, false])
  expect(one).toMatchObject({ sequence: 2, parent: first.name, set: ['v'] })
  expect(first).not.toContainAnyKeys(['parent', 'set'])
})

test('a full lineage forgets the writer with the oldest version', () => {
  const lineage = Object.fromEntries(Array.from({ length: 64 }, (_, index) => [`w${index}`, 64 - index]))
  const next = nextVersion({ ...first, sequence: 64, lineage }, facts)
  expect([1, 2].map((sequence) => isBeforeLineage(next.lineage, { sequence }))).toEqual([true, false])
  expect(isBeforeLineage({ a: 5 }, first)).toBe(false)
})
