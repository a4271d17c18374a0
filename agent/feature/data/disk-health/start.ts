import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { DiskHealth } from './disk-health.ts'
import { FlashWear } from './flash-wear.ts'

const sampleEveryMs = 3600_000

/** Warns about disks of this machine that show signs of failure, or wear out quickly. */
export async function start({ directory }: { directory: DataDirectory }): Promise<Started> {
  const [health, wear] = [new DiskHealth(), new FlashWear(directory.diskWrites)]
  void wear.sample(Date.now())
  const timer = setInterval(() => void wear.sample(Date.now()), sampleEveryMs).unref()
  return {
    warnings: async () => [...(await health.warnings()), ...wear.warnings()],
    async stop() {
      clearInterval(timer)
      health.close()
    },
  }
}
