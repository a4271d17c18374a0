import { holdersOf, modeOf, type VolumeSpec, type VolumeState } from '../../../../../api/object/volume-kind.ts'
import { beginHandover, cancelHandover, completeHandover, isCurrentPeer } from './handover.ts'
import { areNeighbours, type NodeFacts, type Nodes } from './node-facts.ts'
import { canHold } from './placement.ts'

/** What the pods of a volume need. */
export interface Demand {
  /** A pod on the primary uses the volume and is not terminating. */
  isUsed: boolean
  /** The node on which a pod waits for the volume. */
  wanted?: string | undefined
  /** No pod refers to the volume, except terminating ones. */
  isIdle: boolean
}

const canTakePart = (node: NodeFacts | undefined): node is NodeFacts => node?.health === 'ready' && !node.isHolderDown

/** Begins, completes or cancels a handover. Undefined if there is nothing to do now. */
export function nextMove(state: VolumeState, spec: VolumeSpec, nodes: Nodes, demand: Demand): VolumeState | undefined {
  const isReady = (name: string): boolean => canTakePart(nodes.get(name))
  const { handover } = state
  const mode = modeOf({ spec, status: state })
  if (handover?.shutdownOf) {
    // The primary or a failover ends it. This covers a primary that has booted again and has not ended it.
    const primary = nodes.get(state.primary)
    return canTakePart(primary) && primary.bootId !== handover.shutdownOf ? cancelHandover(state) : undefined
  }
  if (handover) {
    const { to } = handover
    const isPossible = isReady(to) && (mode === 'copied' || isCurrentPeer(state, to))
    const isUnwanted = demand.isUsed || (demand.wanted ?? to) !== to || state.trashedAt !== undefined
    if (isPossible && !isUnwanted) return completeHandover(state)
    // Without the primary, a flushed handover is the only way on that loses nothing.
    if (handover.flushed && !isReady(state.primary)) return isPossible ? completeHandover(state) : undefined
    return cancelHandover(state)
  }
  if (demand.isUsed || !isReady(state.primary)) return undefined
  const target = nodes.get(demand.wanted ?? (demand.isIdle ? drainTarget(state, nodes) : undefined) ?? '')
  if (!canTakePart(target) || !(holdersOf(state).includes(target.name) || canHold(target, spec))) return undefined
  return beginHandover(state, mode, target.name)
}

/** An unused volume leaves a cordoned node too, so that its next pod can start while that node is off. */
export function drainTarget(state: VolumeState, nodes: Nodes): string | undefined {
  const primary = nodes.get(state.primary)
  if (!primary?.isCordoned) return undefined
  return holdersOf(state).find((name) => {
    const node = nodes.get(name)
    return canTakePart(node) && !node.isCordoned && areNeighbours(primary, node)
  })
}
