import { serverDevicePrefix } from '../../../../api/schema/server-devices.ts'
import type { ContainerAllocation } from './checkpoint.ts'

/** A device or a CPU. */
export interface ResourceUnit {
  id: string
  isHealthy: boolean
  /** Empty if the unit has no NUMA affinity. */
  numaNodes: readonly number[]
}

/** The units of one resource that is allocated to containers unit by unit. */
export interface ResourcePool {
  units: readonly ResourceUnit[]
  /**
   * Chooses units from `free` that best complement `included`, up to `count` in total. If absent, any units will do.
   */
  prefer?(free: string[], included: string[], count: number): Promise<string[]>
}

/**
 * The IDs allocated for a resource. A server device has several resource names, and counts as allocated under all of
 * them.
 */
export function allocatedIds(resource: string, holdings: readonly ContainerAllocation[]): Set<string> {
  const kindOf = (name: string) => (name.startsWith(serverDevicePrefix) ? serverDevicePrefix : name)
  return new Set(holdings.filter((one) => kindOf(one.resource) === kindOf(resource)).flatMap(({ ids }) => ids))
}
