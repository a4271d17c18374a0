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

test('events beyond the lower bound are kept only for a watch that has not read them', async () => {
  const ring = new EventRing(0, { maxEvents: 100, maxBytes: 1000, maxReadBytes: 400 })
  const event = { key: '', timeMs: 0, value: new Uint8Array(100), previous: null, previousRevision: 0, created: 1 }
  let revision = 0
  const push = (count: number) => {
    for (let left = count; left > 0; left--)
      ring.push([{ revision: ++revision, events: [{ ...event, revision }], expiry: false }])
  }
  const watch = ring.watch('', 0)[Symbol.asyncIterator]()
  push(10)
  expect((await watch.next()).value.events).toHaveLength(10)
  push(1)
  expect(ring.after(ring.compacted)).toHaveLength(3)
  push(10)
  await expect(watch.next()).rejects.toMatchObject({ code: 'Compacted' })
})
