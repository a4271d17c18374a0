import { expect, test } from 'bun:test'
import { Backoff, backoffMs, equalJitter, nextBackoffMs, withJitter } from './backoff.ts'

const crashLoop = { firstMs: 10_000, maxMs: 300_000 }
const kubeletDelaysMs = [10_000, 20_000, 40_000, 80_000, 160_000, 300_000, 300_000]

test("all three forms give the kubelet's delays", () => {
  const backoff = new Backoff(crashLoop)
  expect(kubeletDelaysMs.map(() => backoff.nextMs())).toEqual(kubeletDelaysMs)
  expect(kubeletDelaysMs.map((_, index) => backoffMs(crashLoop, index + 1))).toEqual(kubeletDelaysMs)
  expect(kubeletDelaysMs.map((_, index) => nextBackoffMs(crashLoop, kubeletDelaysMs[index - 1]))).toEqual(
    kubeletDelaysMs,
  )
  backoff.reset()
  expect(backoff.nextMs()).toBe(10_000)
})

test('there is no delay without a failure, and no overflow after very many', () => {
  expect(backoffMs(crashLoop, 0)).toBe(0)
  expect(nextBackoffMs(crashLoop, 0)).toBe(10_000)
  expect(backoffMs(crashLoop, 1e6)).toBe(300_000)
})

test('a policy may grow by another factor', () => {
  const policy = { firstMs: 1, maxMs: 100, factor: 4 }
  expect([backoffMs(policy, 3), nextBackoffMs(policy, 16)]).toEqual([16, 64])
})

test('jitter scales a delay within its range', () => {
  expect([0, 0.5].map((random) => withJitter(1000, equalJitter, random))).toEqual([500, 750])
})
