import type { Started } from '../../../framework/feature.ts'
import { DiskHealth } from './disk-health.ts'

/** Warns about disks of this machine that show signs of failure. */
export async function start(): Promise<Started> {
  const health = new DiskHealth()
  return { warnings: () => health.warnings(), stop: async () => health.close() }
}
