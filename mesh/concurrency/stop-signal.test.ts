import { heapStats } from 'bun:jsc'
import { expect, test } from 'bun:test'
import { StopSignal } from './stop-signal.ts'

test('a wait ends with its promise, or with the end: also one that begins after it', async () => {
  const ending = new StopSignal()
  const never = new Promise(() => {})
  expect(await ending.race(Promise.resolve())).toBe(true)
  expect(await ending.race(Promise.reject('broken')).catch(String)).toBe('broken')
  const waiting = ending.race(never)
  ending.trigger()
  expect([await waiting, await ending.race(never), await ending.race(Promise.reject('late'))]).toEqual([
    false,
    false,
    false,
  ])
})

test('nothing is kept of waits that are over', async () => {
  const ending = new StopSignal()
  const objects = () => {
    Bun.gc(true)
    return heapStats().objectCount
  }
  const [before, waits] = [objects(), 50_000]
  for (let count = 0; count < waits; count++) await ending.race(Promise.resolve())
  expect(objects() - before).toBeLessThan(waits / 2)
  ending.trigger()
})
