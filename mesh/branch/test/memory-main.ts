import type { Clock } from '../../clock/clock.ts'
import { StoreError } from '../../store/store.ts'
import type { Main } from '../options.ts'
import { sleep } from './sleep.ts'

interface MemoryMainOptions {
  /** The node's local copy. */
  store: Main['store']
  clock: Clock
  hasQuorum(): boolean
  sync?(): Promise<void>
}

/** Main as a node sees it that hears the leader every 5 s, and misses it after 10 s. */
export function memoryMain({ store, clock, hasQuorum, sync = async () => {} }: MemoryMainOptions): Main {
  let heardMs = clock.monotonicMs()
  const silenceMs = (): number => {
    if (hasQuorum()) heardMs = clock.monotonicMs()
    return clock.monotonicMs() - heardMs
  }
  return {
    store,
    sync,
    silenceMs,
    isOnlyVoter: () => false,
    async probe() {
      if (!hasQuorum()) await sleep(2900)
      if (!hasQuorum()) throw new StoreError('NoQuorum', 'no quorum responded in time')
    },
    onOverdue(listener) {
      const timer = setInterval(() => silenceMs() >= 10_000 && listener(), 5000)
      return () => clearInterval(timer)
    },
  }
}
