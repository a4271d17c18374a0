import { jest } from 'bun:test'
import { seededRandom } from '../../../test/random/random.ts'

/** Runs a scenario with a seeded `Math.random`, and timers that fire as soon as nothing else can run. */
export async function inFakeTime(seed: number, scenario: () => Promise<void>): Promise<void> {
  const { random } = Math
  const { setImmediate } = globalThis
  Math.random = seededRandom(seed)
  jest.useFakeTimers({ now: 1e12 })
  try {
    let isDone = false
    const result = scenario()
    void Promise.allSettled([result]).then(() => {
      isDone = true
    })
    for (;;) {
      await new Promise((resolve) => setImmediate(resolve))
      if (isDone) return await result
      if (jest.getTimerCount() === 0 || Date.now() > 1e12 + 86_400_000) throw new Error('the scenario is stuck')
      jest.advanceTimersToNextTimer()
    }
  } finally {
    jest.clearAllTimers()
    jest.useRealTimers()
    Math.random = random
  }
}
