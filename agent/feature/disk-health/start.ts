import type { Started } from '../../framework/feature.ts'
import { DiskHealth } from './disk-health.ts'

/** Remarks on disks of this machine that begin to fail. */
export async function start(): Promise<Started> {
  const health = new DiskHealth()
  return { status: async () => ({ remarks: await health.remarks() }), stop: async () => health.close() }
}
