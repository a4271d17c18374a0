import { expect, test } from 'bun:test'
import { ResponsePacer } from './response-pacer.ts'

function withWaiting(count: number): ResponsePacer {
  const pace = new ResponsePacer()
  for (let n = 0; n < count; n++) pace.wait(0)
  return pace
}
const delays = (pace: ResponsePacer, nowMs: number) => [0, 1, 2].map(() => pace.delayMs(1000, nowMs))

test('a few dozen lists are never slowed, and a burst of hundreds not at first', () => {
  expect(delays(withWaiting(63), 60_000)).toEqual([0, 0, 0])
  expect(delays(withWaiting(500), 999)).toEqual([0, 0, 0])
})

test('a crowd that stays gets a sixteenth of the thread, and saves nothing up', () => {
  const pace = withWaiting(64)
  expect(delays(pace, 1000)).toEqual([0, 16, 32])
  expect(delays(pace, 1040)).toEqual([8, 24, 40])
  expect(delays(pace, 9000)).toEqual([0, 16, 32])
})

test('it ends with the crowd', () => {
  const pace = withWaiting(64)
  delays(pace, 1000)
  pace.endWait()
  expect(delays(pace, 1000)).toEqual([0, 0, 0])
})
