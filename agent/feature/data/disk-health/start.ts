import type { Started } from '../../../framework/feature.ts'
import { DiskHealth } from './disk-health.ts'
import { FlashWear } from './flash-wear.ts'

const dayMs = 86_400_000

/** Warns about disks of this machine that show signs of failure, or wear out quickly. */
export async function start(): Promise<Started> {
  const [health, wear] = [new DiskHealth(), new FlashWear()]
  void wear.sample()
  const timer = setInterval(() => void wear.sample(), dayMs).unref()
  return {
    warnings: async () => [...(await health.warnings()), ...wear.warnings()],
    async stop() {
      clearInterval(timer)
      health.close()
    },
  }
}
