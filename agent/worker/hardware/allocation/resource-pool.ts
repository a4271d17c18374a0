import { serverDevicePrefix } from '../../../../api/schema/server-devices.ts'
import type { ContainerAllocation } from './checkpoint.ts'

/** A device or a processor. */
export interface ResourceUnit {
  id: string
  isHealthy: boolean
  /** None: as near to one as to the other. */
  numaNodes: readonly number[]
}

/** What there is of one resource that containers have piece by piece. */
export interface ResourcePool {
  units: readonly ResourceUnit[]
  /** Those of `free` that go best with `included`, to make `count` in all. Absent: any will do. */
  prefer?(free: string[], included: string[], count: number): Promise<string[]>
}

/** A server's own device has several names, and is taken under all of them. */
export function allocatedIds(resource: string, holdings: readonly ContainerAllocation[]): Set<string> {
  const kindOf = (name: string) => (name.startsWith(serverDevicePrefix) ? serverDevicePrefix : name)
  return new Set(holdings.filter((one) => kindOf(one.resource) === kindOf(resource)).flatMap(({ ids }) => ids))
}
