import { expect, test } from 'bun:test'
import { RetryAfter } from './retry-after.ts'

// Source: k8s.io/apiserver/pkg/util/flowcontrol/dropped_requests_tracker_test.go, TestDroppedRequestsTracker.
test('the more are refused the later they may ask again, and sooner when few are', () => {
  const retryAfter = new RetryAfter()
  const after = (second: number, count: number) => {
    for (let n = 0; n < count; n++) retryAfter.refuse(second)
    return retryAfter.seconds
  }
  const steps = [
    [0, 5, 1],
    [1, 11, 2],
    [2, 1, 2],
    [3, 11, 4],
    [4, 1, 4],
    [7, 1, 8],
    [11, 1, 8],
    [15, 1, 7],
    [17, 1, 6],
    [21, 14, 5],
    [22, 1, 10],
  ] as [number, number, number][]
  for (const [second, count, seconds] of steps) expect([second, after(1000 + second, count)]).toEqual([second, seconds])
})
