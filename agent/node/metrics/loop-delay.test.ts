import { afterAll, expect, test } from 'bun:test'
import { LoopDelay } from './loop-delay.ts'

const delay = new LoopDelay()
afterAll(() => delay.stop())

test('a loop that was held up is seen once, and stays in the sum', async () => {
  delay.read()
  // The first sample says when the loop is looked at.
  await Bun.sleep(150)
  delay.read()
  Bun.sleepSync(400)
  await Bun.sleep(150)
  const held = delay.read()
  expect(held.longestMs).toBeGreaterThan(200)
  expect(held.count).toBeGreaterThan(0)
  expect(held.sumMs).toBeGreaterThan(200)
  const empty = delay.read()
  expect(empty.longestMs).toBe(0)
  expect(empty).toMatchObject({ p50Ms: 0, p99Ms: 0, sumMs: held.sumMs, count: held.count })
})

test('the sampling interval does not count as a delay', async () => {
  const own = new LoopDelay()
  const startMs = performance.now()
  own.read()
  await Bun.sleep(300)
  const { count, sumMs } = own.read()
  own.stop()
  expect(count).toBeGreaterThan(0)
  // This holds under any load, because each sample covers one interval and its own delay.
  expect(sumMs + count * 45).toBeLessThan(performance.now() - startMs)
})

test('the loop is sampled only for a while after each read', async () => {
  const brief = new LoopDelay(1)
  await Bun.sleep(200)
  expect(brief.read().count).toBe(0)
  await Bun.sleep(200)
  expect(brief.read().count).toBe(0)
  brief.stop()
})
