/** Chooses the NUMA nodes for the CPUs, memory and devices of a container or pod. */

import type { BytesByResource } from '../../host/huge-pages.ts'
import { RejectionError } from '../../model/admission-error.ts'
import type { ContainerAllocation } from './checkpoint.ts'
import { allocatedIds, type ResourcePool, type ResourceUnit } from './resource-pool.ts'
import type { HardwareSettings } from './settings.ts'
import type { NumaNode } from './topology.ts'

/** Limited because every combination of NUMA nodes is tried. */
export const maxNumaNodes = 8

export interface ResourceDemand {
  pieces: { resource: string; count: number; supply: ResourcePool }[]
  /** Present if memory is pinned. */
  bytes?: BytesByResource
}

export function hasNumaAffinity({ numaNodes }: ResourceUnit, nodes: readonly NumaNode[]): boolean {
  return numaNodes.length === 0 || nodes.some(({ id }) => numaNodes.includes(id))
}

export function freeUnits(
  { resource, supply }: ResourceDemand['pieces'][number],
  held: readonly ContainerAllocation[],
): ResourceUnit[] {
  const taken = allocatedIds(resource, held)
  return supply.units.filter(({ id, isHealthy }) => isHealthy && !taken.has(id))
}

/**
 * The kernel spreads a container's memory freely over its NUMA nodes, so two containers must have identical or disjoint
 * sets.
 */
function hasMemory(bytes: BytesByResource, nodes: readonly NumaNode[], held: readonly ContainerAllocation[]): boolean {
  const ids = nodes.map(({ id }) => String(id))
  const neighbours = held.filter((one) => one.bytes && one.ids.some((id) => ids.includes(id)))
  if (neighbours.some((one) => one.ids.join() !== ids.join())) return false
  const sum = (all: readonly { bytes?: BytesByResource }[], name: string) =>
    all.reduce((total, one) => total + (one.bytes?.[name] ?? 0), 0)
  return Object.entries(bytes).every(([name, amount]) => sum(neighbours, name) + amount <= sum(nodes, name))
}

/** The smallest set of NUMA nodes that satisfies the demand; ties go to the lowest node numbers. */
export function narrowestNumaNodes(
  { pieces, bytes }: ResourceDemand,
  all: readonly NumaNode[],
  held: readonly ContainerAllocation[],
): NumaNode[] | undefined {
  const free = pieces.map((piece) => freeUnits(piece, held))
  return Array.from({ length: 2 ** all.length - 1 }, (_, mask) => all.filter((_, i) => ((mask + 1) >> i) & 1))
    .sort((a, b) => a.length - b.length)
    .find(
      (nodes) =>
        pieces.every(({ count }, i) => free[i]!.filter((unit) => hasNumaAffinity(unit, nodes)).length >= count) &&
        (!bytes || hasMemory(bytes, nodes, held)),
    )
}

/** The NUMA nodes to use, or undefined for any. Throws RejectionError if the topology policy cannot be satisfied. */
export function align(
  demand: ResourceDemand,
  policy: HardwareSettings['topologyPolicy'],
  all: readonly NumaNode[],
  held: readonly ContainerAllocation[],
): NumaNode[] | undefined {
  if (policy === 'none') return undefined
  const nodes = narrowestNumaNodes(demand, all, held)
  if (policy === 'best-effort') return nodes
  const allowed = policy === 'restricted' ? narrowestNumaNodes(demand, all, [])?.length : 1
  if (nodes && nodes.length === allowed) return nodes
  throw new RejectionError('TopologyAffinityError', 'Resources cannot be allocated with Topology locality')
}
