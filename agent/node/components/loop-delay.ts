import type { Started } from '../../framework/feature.ts'
import { eventLoopMetrics, LoopDelay } from '../metrics/loop-delay.ts'

/** Measures the event loop's delay. */
export async function start(): Promise<Started> {
  const loop = new LoopDelay()
  return { stop: async () => loop.stop(), metrics: () => eventLoopMetrics(loop.read()) }
}
