/**
 * Adapts the JavaScript engine to a process that is idle most of the time.
 *
 * Code that runs only during the start, or once a second, also reaches the JIT compilers' usual thresholds. Compiling it takes a fifth of
 * an idle agent's memory, and gains nothing. So the thresholds are high unless the main thread is busy. Bun 1.5.0 keeps most of what
 * it has compiled under load, so that code is discarded after a rest.
 */
import { setAlignedInterval } from '../../mesh/clock/aligned-interval.ts'

/** Other checks wake the process at the same moments. */
const sampleMs = 1000
/** A factor for the thresholds. A hot function still reaches them, after a few thousand calls. */
const reluctantScale = 100
/** Shares of a core, for the main thread: in one sample, and on average during a rest. */
const [busyShare, restShare] = [0.2, 0.05]
const eagerSamples = 10
/** Longer than the five minutes for which the API keeps events for watches. */
const restSamples = 360
/** Light work also compiles code in the end. An idle agent takes more than an hour for this. */
const lightWorkMs = 30_000
/** Discarding code includes a full collection, which would block a larger heap's event loop for too long. */
const maxHeapBytes = 200 * 2 ** 20

export interface EngineStep {
  isEager: boolean
  discardsCode: boolean
}

/** Pure. Returns a function that takes the main thread's CPU time in each sample. */
export function enginePolicy(): (cpuMs: number) => EngineStep {
  let eagerLeft = 0
  let rest = { samples: 0, cpuMs: 0 }
  // The start has left code that never runs again.
  let workMs = lightWorkMs
  return (cpuMs) => {
    const isBusy = cpuMs >= busyShare * sampleMs
    eagerLeft = isBusy ? eagerSamples : Math.max(0, eagerLeft - 1)
    workMs += isBusy ? lightWorkMs : cpuMs
    rest = { samples: rest.samples + 1, cpuMs: rest.cpuMs + cpuMs }
    const hasRested = !isBusy && rest.samples >= restSamples && rest.cpuMs <= restShare * restSamples * sampleMs
    if (isBusy || rest.samples >= restSamples) rest = { samples: 0, cpuMs: 0 }
    const discardsCode = hasRested && workMs >= lightWorkMs
    if (discardsCode) workMs = 0
    return { isEager: eagerLeft > 0, discardsCode }
  }
}

/** Applies to the calling thread only, so the tunnel and the store's threads compile as usual. */
export const holdCompilers = (): void => Bun.unsafe.setJITPolicy(reluctantScale)

/** Call it after the start, which is busy but runs little code twice. Returns the function that stops it. */
export function followLoad(): () => void {
  const stepAfter = enginePolicy()
  let lastMs = threadCpuMs()
  let last: EngineStep = { isEager: false, discardsCode: false }
  return setAlignedInterval(() => {
    const nowMs = threadCpuMs()
    // The collection must not count as load, or a slow machine would repeat it after each rest.
    const step = stepAfter(last.discardsCode ? 0 : nowMs - lastMs)
    if (step.isEager !== last.isEager) Bun.unsafe.setJITPolicy(step.isEager ? 1 : reluctantScale)
    if (step.discardsCode && process.memoryUsage().heapUsed <= maxHeapBytes) Bun.shrink()
    lastMs = nowMs
    last = step
  }, sampleMs)
}

function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}
