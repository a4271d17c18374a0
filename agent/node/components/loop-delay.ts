import { part } from '../../framework/feature.ts'
import { LoopDelay, loopFigures } from '../metrics/loop-delay.ts'

/** How late the process answers. */
export const loopDelay = part({
  async start() {
    const loop = new LoopDelay()
    return { stop: async () => loop.stop(), figures: () => loopFigures(loop.read()) }
  },
})
