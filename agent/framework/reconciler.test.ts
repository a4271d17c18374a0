import { afterEach, beforeEach, expect, jest, test } from 'bun:test'
import { Reconciler, type ReconcilerOptions } from './reconciler.ts'

beforeEach(() => jest.useFakeTimers())
afterEach(() => jest.useRealTimers())

/** Advances the fake clock, letting promises settle between milliseconds. */
async function advance(ms: number): Promise<void> {
  for (let step = 0; step < ms; step++) {
    jest.advanceTimersByTime(1)
    for (let turn = 0; turn < 10; turn++) await undefined
  }
}

/** Records when each run starts, to the nearest 10 ms of the fake clock. */
function recorded(options: Partial<ReconcilerOptions> = {}) {
  const startMs = performance.now()
  const runs: number[] = []
  const errors: string[] = []
  const reconciler = new Reconciler({
    retry: { firstMs: 100, maxMs: 400 },
    failed: ({ message }) => errors.push(message),
    ...options,
    reconcile() {
      runs.push(10 * Math.round((performance.now() - startMs) / 10))
      return options.reconcile?.()
    },
  })
  return { reconciler, runs, errors }
}

const take100Ms = () => new Promise<void>((resolve) => setTimeout(resolve, 100))
const fail = () => Promise.reject(new Error('refused'))

test('wake-ups before a run share it, and an idle reconciler has no timer', async () => {
  const { reconciler, runs } = recorded()
  expect(jest.getTimerCount()).toBe(0)
  reconciler.wake()
  reconciler.wake()
  expect(runs).toEqual([])
  await advance(500)
  expect(runs).toEqual([0])
  expect(jest.getTimerCount()).toBe(0)
})

test('wake-ups during a run cause one more run after it, and after the cooldown', async () => {
  const { reconciler, runs } = recorded({ reconcile: take100Ms, cooldownMs: (durationMs) => durationMs / 2 })
  reconciler.wake()
  await advance(50)
  reconciler.wake()
  reconciler.wake()
  await advance(500)
  expect(runs).toEqual([0, 150])
})

test('a run asks for the next, and a wake-up brings that forward', async () => {
  const { reconciler, runs } = recorded({ reconcile: () => 200 })
  reconciler.wakeAfter(100)
  await advance(350)
  reconciler.wake()
  await advance(300)
  expect(runs).toEqual([100, 300, 350, 550])
})

test('failures are retried with a back-off that a success resets', async () => {
  const { reconciler, runs, errors } = recorded({ reconcile: () => (runs.length === 5 ? 10 : fail()) })
  reconciler.wake()
  await advance(1300)
  expect(runs).toEqual([0, 100, 300, 700, 1100, 1110, 1210])
  expect(errors).toHaveLength(6)
})

test.each([
  [false, [0, 50]],
  [true, [0, 100]],
])('with delaysWakeAfterFailure %p, a wake-up after a failure runs at %p', async (delaysWakeAfterFailure, expected) => {
  const { reconciler, runs } = recorded({ reconcile: fail, delaysWakeAfterFailure })
  reconciler.wake()
  await advance(50)
  reconciler.wake()
  await advance(100)
  expect(runs).toEqual(expected)
})

test('callers of runNow wait for a run that starts after their call', async () => {
  const { reconciler, runs } = recorded({ reconcile: take100Ms })
  let ended = 0
  for (let call = 0; call < 3; call++) void reconciler.runNow().then(() => ended++)
  await advance(150)
  expect(ended).toBe(1)
  await advance(300)
  expect([ended, runs]).toEqual([3, [0, 100]])
})

test('stop waits for the current run, and nothing runs or is reported afterwards', async () => {
  const { reconciler, runs, errors } = recorded({ reconcile: () => take100Ms().then(fail) })
  void reconciler.runNow()
  reconciler.wake()
  let isStopped = false
  void reconciler.stop().then(() => (isStopped = true))
  await advance(50)
  expect(isStopped).toBe(false)
  await advance(500)
  await reconciler.runNow()
  expect([isStopped, runs, errors, jest.getTimerCount()]).toEqual([true, [0], [], 0])
})
