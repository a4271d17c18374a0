/** Which devices, processors and memory the containers of a pod get. */
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { BytesByResource } from '../../host/huge-pages.ts'
import { isSidecar } from '../../model/state.ts'
import { align, freeUnits, hasNumaAffinity, narrowestNumaNodes, type ResourceDemand } from './alignment.ts'
import type { ContainerAllocation } from './checkpoint.ts'
import { allocatedIds } from './resource-pool.ts'
import type { HardwareSettings } from './settings.ts'
import type { NumaNode } from './topology.ts'

export interface AllocationState extends Pick<HardwareSettings, 'topologyPolicy' | 'topologyScope'> {
  numaNodes: readonly NumaNode[]
  /** By container. */
  demands: ReadonlyMap<string, ResourceDemand>
  /** Of the other pods. */
  held: readonly ContainerAllocation[]
  /** What this pod had before its server started again: it gets the same where it can. */
  before: readonly ContainerAllocation[]
}

/**
 * Each container with those that run at the same time and come before it here. Init containers come last, and borrow from
 * those that start after them: so a pod takes no more than the scheduler has counted.
 */
export function allocationOrder({ spec }: Pod): { name: string; beside: string[]; isPassing: boolean }[] {
  const inits = spec!.initContainers ?? []
  const staying = [...inits.filter(isSidecar), ...spec!.containers].map(({ name }) => name)
  const sidecarsBefore = (place: number) => staying.slice(0, inits.slice(0, place).filter(isSidecar).length)
  return [
    ...staying.map((name, i) => ({ name, beside: staying.slice(0, i), isPassing: false })),
    ...inits.flatMap((init, i) =>
      isSidecar(init) ? [] : [{ name: init.name, beside: sidecarsBefore(i), isPassing: true }],
    ),
  ]
}

/** Throws why the pod has to wait, or a RejectionError. */
export async function assign(pod: Pod, situation: AllocationState): Promise<ContainerAllocation[]> {
  const { demands, numaNodes, topologyPolicy, topologyScope, before } = situation
  const whole = wholeDemand(pod, demands)
  // First, since what is missing may come, while a rejection is for good.
  for (const piece of whole.pieces) checkEnough(piece, situation.held)
  const ofPod = topologyScope === 'pod' ? align(whole, topologyPolicy, numaNodes, situation.held) : undefined
  const own: ContainerAllocation[] = []
  for (const { name: container, beside, isPassing } of allocationOrder(pod)) {
    const demand = demands.get(container)!
    const held = () => [...situation.held, ...own.filter((one) => [...beside, container].includes(one.container))]
    const near = ofPod ?? align(demand, topologyPolicy, numaNodes, held())
    const liked = [...own, ...before.filter((one) => one.container === container)]
    // The rarest first: `serial` must not take the one device that `usb-0403-6001` can mean.
    for (const piece of demand.pieces.toSorted((a, b) => a.supply.units.length - b.supply.units.length)) {
      own.push({ container, resource: piece.resource, ids: await chooseUnits(piece, held(), liked, near) })
    }
    if (!demand.bytes) continue
    const nodes = near ?? narrowestNumaNodes({ pieces: [], bytes: demand.bytes }, numaNodes, held())
    if (!nodes) throw new Error(`no NUMA nodes have the memory of container ${container} free`)
    own.push({
      container,
      resource: 'memory',
      ids: nodes.map(({ id }) => String(id)),
      bytes: isPassing ? undefined : demand.bytes,
    })
  }
  return own
}

type Piece = ResourceDemand['pieces'][number]

function checkEnough(piece: Piece, held: readonly ContainerAllocation[]): void {
  const { length } = freeUnits(piece, held)
  if (length >= piece.count) return
  const there = piece.supply.units.filter(({ isHealthy }) => isHealthy).length
  throw new Error(
    `waiting for ${piece.count} of ${piece.resource}: this node has ${there}, of which ${length} are free`,
  )
}

/** Ids of free units, those of `liked` first. Throws when there are too few. */
export async function chooseUnits(
  piece: Piece,
  held: readonly ContainerAllocation[],
  liked: readonly ContainerAllocation[],
  near?: NumaNode[],
): Promise<string[]> {
  const { resource, count, supply } = piece
  checkEnough(piece, held)
  const free = freeUnits(piece, held).flatMap((unit) => (!near || hasNumaAffinity(unit, near) ? [unit.id] : []))
  const known = [...allocatedIds(resource, liked)].filter((id) => free.includes(id))
  const preferred = known.length < count ? ((await supply.prefer?.(free, known, count)) ?? []) : []
  return [...new Set([...known, ...preferred.filter((id) => free.includes(id)), ...free])].slice(0, count)
}

/** The most that is needed at one time. */
function wholeDemand(pod: Pod, demands: AllocationState['demands']): ResourceDemand {
  const moments = allocationOrder(pod).map(({ name, beside }) => [name, ...beside].map((one) => demands.get(one)!))
  const most = (amountOf: (demand: ResourceDemand) => number | undefined) =>
    Math.max(...moments.map((running) => running.reduce((sum, demand) => sum + (amountOf(demand) ?? 0), 0)))
  const pieces = new Map<string, Piece>()
  let bytes: BytesByResource | undefined
  for (const demand of demands.values()) {
    for (const { resource, supply } of demand.pieces) {
      if (pieces.has(resource)) continue
      pieces.set(resource, {
        resource,
        supply,
        count: most((one) => one.pieces.find((piece) => piece.resource === resource)?.count),
      })
    }
    for (const name in demand.bytes) bytes = { ...bytes, [name]: bytes?.[name] ?? most((one) => one.bytes?.[name]) }
  }
  return { pieces: [...pieces.values()], bytes }
}
