import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Device, DeviceTaintRule, ResourceSlice } from '../../../../api/schema/generated/types/resource-v1.ts'
import { deviceKey } from '../../../../api/schema/resource-claims.ts'
import { taintsByRules } from '../../object/device-taints.ts'
import { nameOf } from '../../object/meta.ts'
import { matchesNodeSelector } from '../../object/node-selector.ts'
import { nanosOf } from './consumed-capacity.ts'

/** The nodes from which a device can be used. */
export type NodeSelection = Pick<Device, 'nodeName' | 'nodeSelector' | 'allNodes'>

/** A device, with what its slice says of it. */
export interface PoolDevice {
  key: string
  driver: string
  pool: string
  device: Device
  reach: NodeSelection
  /** What it takes of its pool's counters while anybody has it. */
  draws: { counter: string; amount: bigint; limit: bigint | undefined }[]
}

export interface Pool {
  name: string
  reaches: NodeSelection[]
  offers: PoolDevice[]
  /** Why none of its devices is handed out. */
  fault?: 'being updated' | 'invalid'
}

export function isAvailableOnNode({ nodeName, nodeSelector, allNodes = false }: NodeSelection, node: Node): boolean {
  if (nodeName) return nodeName === nameOf(node)
  return nodeSelector ? matchesNodeSelector(nodeSelector, node) : allNodes
}

const byText = (a: string, b: string) => (a < b ? -1 : Number(a > b))

/**
 * The newest generation of each pool, in the order to try. Pools with binding conditions, which delay pods, come last.
 */
export function poolsOf(slices: readonly ResourceSlice[], rules: readonly DeviceTaintRule[] = []): Pool[] {
  const sorted = slices.toSorted(
    (a, b) =>
      byText(a.spec.driver, b.spec.driver) ||
      byText(a.spec.pool.name, b.spec.pool.name) ||
      byText(nameOf(a), nameOf(b)),
  )
  const grouped = Map.groupBy(sorted, ({ spec }) => `${spec.driver}/${spec.pool.name}`)
  const waits = ({ offers }: Pool) => Number(offers.some(({ device }) => device.bindingConditions?.length))
  return [...grouped].map(([name, all]) => poolOf(name, all, rules)).sort((a, b) => waits(a) - waits(b))
}

function poolOf(name: string, slices: ResourceSlice[], rules: readonly DeviceTaintRule[]): Pool {
  const newest = Math.max(...slices.map(({ spec }) => Number(spec.pool.generation ?? 0)))
  const specs = slices.map(({ spec }) => spec).filter(({ pool }) => Number(pool.generation ?? 0) === newest)
  const sets = specs.flatMap(({ sharedCounters = [] }) => sharedCounters)
  const limits = new Map(sets.map((set) => [set.name, new Map(Object.entries(set.counters ?? {}))]))
  const drawsOf = ({ consumesCounters = [] }: Device) =>
    consumesCounters.flatMap(({ counterSet, counters = {} }) =>
      Object.entries(counters).map(([counter, { value }]) => {
        const limit = limits.get(counterSet)?.get(counter)
        return {
          counter: `${name} ${counterSet} ${counter}`,
          amount: nanosOf(value),
          limit: limit && nanosOf(limit.value),
        }
      }),
    )
  const offers = specs.flatMap((spec) =>
    (spec.devices ?? []).map((told): PoolDevice => {
      const place = { driver: spec.driver, pool: spec.pool.name }
      const ruled = taintsByRules(rules, { ...place, device: told.name })
      const device = ruled.length === 0 ? told : { ...told, taints: [...(told.taints ?? []), ...ruled] }
      const reach = spec.perDeviceNodeSelection ? device : spec
      return { ...place, key: deviceKey({ ...place, device: device.name }), device, reach, draws: drawsOf(device) }
    }),
  )
  const pool = { name, offers, reaches: [...new Set([...specs, ...offers.map(({ reach }) => reach)])] }
  if (specs.length !== specs[0]!.pool.resourceSliceCount) return { ...pool, fault: 'being updated' }
  const isInvalid =
    limits.size < sets.length ||
    offers.some(({ device }) => device.consumesCounters?.some(({ counterSet }) => !limits.has(counterSet))) ||
    new Set(offers.map(({ key }) => key)).size < offers.length ||
    offers.some(({ draws }) => draws.some(({ limit }) => limit === undefined))
  return isInvalid ? { ...pool, fault: 'invalid' } : pool
}
