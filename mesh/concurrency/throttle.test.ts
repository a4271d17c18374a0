import { afterEach, beforeEach, expect, jest, test } from 'bun:test'
import { Throttle } from './throttle.ts'

beforeEach(() => jest.useFakeTimers())
afterEach(() => jest.useRealTimers())

test('a flood of calls runs the action at an interval, also after the last call, and a pause ends the delays', () => {
  let [calls, runs, seen] = [0, 0, 0]
  const throttle = new Throttle(() => {
    runs++
    seen = calls
  })
  for (calls = 1; calls <= 1000; calls++) {
    throttle.request()
    if (calls <= 32) expect(seen).toBe(calls)
    jest.advanceTimersByTime(1)
  }
  jest.advanceTimersByTime(50)
  expect(seen).toBeGreaterThanOrEqual(1000)
  expect(runs).toBeWithin(50, 55)

  jest.advanceTimersByTime(2000)
  runs = 0
  for (let call = 0; call < 40; call++) throttle.request()
  throttle.cancel()
  jest.advanceTimersByTime(50)
  expect(runs).toBe(32)
})
