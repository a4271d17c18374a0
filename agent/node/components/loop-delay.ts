import { msUntilNextTick } from '../../../mesh/clock/interval-boundary.ts'
import { cpuSampleMs, ownCpu, readCpuTimes } from '../../../mesh/thread/cpu-starvation.ts'
import type { Started } from '../../framework/feature.ts'
import { eventLoopMetrics, LoopDelay } from '../metrics/loop-delay.ts'
import { cpuStarved } from '../status/warnings.ts'

/** Measures the event loop's delay, and how long it waits for a CPU. */
export async function start(): Promise<Started> {
  const loop = new LoopDelay()
  let timer: ReturnType<typeof setTimeout> | undefined
  const sample = (): void => {
    ownCpu.sample(readCpuTimes())
    timer = setTimeout(sample, msUntilNextTick(cpuSampleMs))
  }
  sample()
  return {
    async stop() {
      clearTimeout(timer)
      loop.stop()
    },
    warnings: () => (ownCpu.isStarved ? [cpuStarved()] : []),
    metrics: () => eventLoopMetrics(loop.read()),
  }
}
