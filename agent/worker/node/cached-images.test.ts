import { afterEach, beforeEach, expect, jest, test } from 'bun:test'
import { failureOf } from '../../../test/lab/failure.ts'
import { cachedImages } from './cached-images.ts'

beforeEach(() => jest.useFakeTimers())
afterEach(() => jest.useRealTimers())

test.each(['PullImage', 'RemoveImage'])('the images are listed again after %s, also during a list', async (method) => {
  let changedMs = Number.NEGATIVE_INFINITY
  let lists = 0
  const images = cachedImages({ succeededMs: (name) => (name === method ? changedMs : -1) }, async () => {
    if (++lists === 1) changedMs = performance.now()
    jest.advanceTimersByTime(1)
    return lists
  })
  expect([await images(), await images(), await images()]).toEqual([1, 2, 2])
})

test('a failure is not kept', async () => {
  const results = [() => Promise.reject(new Error('away')), async () => 'listed']
  const images = cachedImages({ succeededMs: () => -1 }, () => results.shift()!())
  await failureOf(images())
  expect(await images()).toBe('listed')
})
