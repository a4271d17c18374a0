import { expect, test } from 'bun:test'
import { EventRing } from './event-ring.ts'
import { Item } from './item.ts'

test('old events go, but for the last 64 of them; the others keep their numbers', () => {
  const ring = new EventRing(0, { maxEvents: 1000, maxBytes: 1e6 })
  for (let revision = 1; revision <= 300; revision++) {
    ring.push({ type: 'ADDED', revision, item: new Item('key', '', 'name', new Uint8Array(1), revision) })
  }
  ring.forgetUntil(64)
  expect(ring.sequenceAfter(0)).toBe(0)
  ring.forgetUntil(200)
  ring.forgetUntil(100)
  expect([ring.sequenceAfter(135), ring.sequenceAfter(136), ring.end]).toEqual([undefined, 136, 300])
  expect(ring.at(136)?.revision).toBe(137)
})
