import { expect, test } from 'bun:test'
import { catchUpMs, Departures } from './departures.ts'

test('a node counts as removed once it has left the list, or has had time to appear in it', () => {
  const members = new Set(['self', 'known'])
  let nowMs = 0
  const departures = new Departures((key) => members.has(key), 'self', { monotonicMs: () => nowMs })
  const removed = () => ['known', 'new'].filter((key) => departures.isRemoved(key))
  expect(removed()).toEqual([])
  members.delete('known')
  expect(removed()).toEqual(['known'])
  nowMs = catchUpMs
  expect(removed()).toEqual(['known', 'new'])
  members.clear()
  expect(removed()).toEqual([])
})
