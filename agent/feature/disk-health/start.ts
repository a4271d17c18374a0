import type { Started } from '../../framework/feature.ts'
import { DiskHealth } from './disk-health.ts'

/** Warns of disks of this machine that begin to fail. */
export async function start(): Promise<Started> {
  const health = new DiskHealth()
  return { warnings: () => health.warnings(), stop: async () => health.close() }
}
