import { expect, test } from 'bun:test'
import { EventRing, RingBudget } from './event-ring.ts'
import { Item } from './item.ts'

test('old events go, but for the last 64 of them; the others keep their numbers', () => {
  const ring = new EventRing(0, new RingBudget({ maxEvents: 1000, maxBytes: 1e6 }))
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

test('busy resources share a bound, and a quiet one keeps its events', () => {
  const maxBytes = 1_000_000
  const budget = new RingBudget({ maxEvents: 8192, maxBytes })
  const [quiet, ...busy] = Array.from({ length: 6 }, () => new EventRing(0, budget))
  let revision = 0
  const push = (ring: EventRing) =>
    ring.push({ type: 'ADDED', revision: ++revision, item: new Item('k', '', 'k', new Uint8Array(1000), revision) })
  const countOf = (ring: EventRing) => ring.end - ring.sequenceAfter(ring.completeAfter)!
  for (let i = 0; i < 50; i++) push(quiet!)
  for (let i = 0; i < 2000; i++) busy.forEach(push)
  expect(countOf(quiet!)).toBe(50)
  expect(busy.reduce((sum, ring) => sum + countOf(ring) * 1000, 0)).toBeLessThan(maxBytes)
  expect(Math.min(...busy.map(countOf))).toBeGreaterThan(80)
  for (const ring of [quiet!, ...busy]) ring.reset(revision)
  expect(budget.usedBytes).toBe(0)
})

test('a few huge objects, which no ring gives up, take nothing from the others', () => {
  const budget = new RingBudget({ maxEvents: 8192, maxBytes: 1_000_000 })
  const [huge, small] = [new EventRing(0, budget), new EventRing(0, budget)]
  for (let revision = 1; revision <= 110; revision++) {
    const [ring, sizeBytes] = revision <= 10 ? [huge, 200_000] : [small, 100]
    ring.push({ type: 'ADDED', revision, item: new Item('k', '', 'k', new Uint8Array(sizeBytes), revision) })
  }
  expect([huge.completeAfter, small.completeAfter]).toEqual([0, 0])
})

test('only the newest events keep their serialized frames', () => {
  const ring = new EventRing(0, new RingBudget({ maxEvents: 8192, maxBytes: 1e9 }))
  for (let revision = 1; revision <= 2000; revision++) {
    const item = new Item('key', '', 'name', new Uint8Array(1), revision)
    ring.push({ type: 'ADDED', revision, item, frames: new Map([['json', item.value]]) })
  }
  expect([0, 1000, 1900, 1999].map((at) => ring.at(at)!.frames?.size)).toEqual([undefined, undefined, 1, 1])
})

test('few expired events are kept if they are large, and none keeps its frames', () => {
  const ring = new EventRing(0, new RingBudget({ maxEvents: 8192, maxBytes: 1e9 }))
  for (let revision = 1; revision <= 20; revision++) {
    const item = new Item('key', '', 'name', new Uint8Array(30_000), revision)
    ring.push({ type: 'ADDED', revision, item, frames: new Map([['json', item.value]]) })
  }
  ring.forgetUntil(10)
  expect(ring.completeAfter).toBe(8)
  expect([8, 9, 10].map((at) => ring.at(at)!.frames?.size)).toEqual([undefined, undefined, 1])
})
