import { expect, test } from 'bun:test'
import { EntryRetention } from './entry-retention.ts'

const minute = 60_000
/** Of entries of 1 KiB. */
const tail = (base: number, applied: number) => ({ base, applied, logBytes: (applied - base) * 1024 })

test('at the bound the older half goes, however young', () => {
  const kept = new EntryRetention()
  expect(kept.droppableIndex(tail(0, 16_383), 0)).toBe(0)
  expect(kept.droppableIndex(tail(0, 16_384), 1)).toBe(8192)
})

test('minutes after a load a megabyte of it is left', () => {
  const kept = new EntryRetention()
  kept.droppableIndex(tail(0, 1), 0)
  expect(kept.droppableIndex(tail(0, 8190), minute)).toBe(0)
  expect(kept.droppableIndex(tail(0, 8191), 2 * minute)).toBe(1)
  expect(kept.droppableIndex(tail(1, 8192), 3 * minute)).toBe(1)
  expect(kept.droppableIndex(tail(1, 8193), 4 * minute)).toBe(8193 - 1024)
})

test('what a cluster at rest writes goes a megabyte at a time', () => {
  const kept = new EntryRetention()
  const bases = [0]
  for (let applied = 1; applied <= 5000; applied++) {
    const needless = kept.droppableIndex(tail(bases.at(-1)!, applied), applied * 2 * minute)
    if (needless > bases.at(-1)!) bases.push(needless)
  }
  expect(bases).toEqual([0, 1024, 2048, 3072])
})

test('the only member of a cluster keeps at most two megabytes', () => {
  const kept = new EntryRetention()
  expect(kept.droppableIndex({ ...tail(0, 2047), isAlone: true }, 0)).toBe(0)
  expect(kept.droppableIndex({ ...tail(0, 2048), isAlone: true }, 1)).toBe(1024)
})
