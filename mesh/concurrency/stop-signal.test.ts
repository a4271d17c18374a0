import { expect, test } from 'bun:test'
import { setImmediate } from 'node:timers/promises'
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
  const waits: WeakRef<Promise<boolean>>[] = []
  for (let count = 0; count < 1000; count++) {
    const wait = ending.race(Promise.resolve())
    waits.push(new WeakRef(wait))
    await wait
  }
  // The garbage collector is conservative, so one collection may keep objects that nothing refers to.
  let kept = waits.length
  for (let round = 0; round < 20 && kept >= waits.length / 2; round++) {
    await setImmediate()
    Bun.gc(true)
    kept = waits.filter((wait) => wait.deref()).length
  }
  expect(kept).toBeLessThan(waits.length / 2)
  ending.trigger()
})
