import { expect, test } from 'bun:test'
import { EventRing } from './event-ring.ts'

test('events go when they have their age, though no others come; a watch that has seen them goes on', () => {
  const ring = new EventRing(0, { maxEvents: 100, maxBytes: 1e6, maxAge: 2 })
  const push = (revision: number) => ring.push([{ revision, events: [], expiry: false }])
  push(1)
  ring.age()
  push(2)
  ring.age()
  expect(ring.after(0)).toHaveLength(2)
  ring.age()
  expect(() => ring.after(0)).toThrow('older than the events kept')
  expect(ring.after(1)).toHaveLength(1)
  for (let count = 0; count < 5; count++) ring.age()
  push(3)
  expect(ring.after(2).map(({ revision }) => revision)).toEqual([3])
})
