import type { Snapshot } from '../framework/snapshot.ts'
import type { NodeInfo, PodInfo } from '../model/node-info.ts'

/** Why a node does not fit a pod. */
export interface Rejection {
  /** In upstream's words. */
  reasons: string[]
  /** Removing pods from the node could help. */
  isResolvable: boolean
  /** The fault is the pod's own, and shows here: it goes to no other node either. */
  isFatal?: boolean
  /** A state that every start, handover or failover passes through. */
  isTemporary?: boolean
}

/** Returns undefined if the node fits. */
export type NodeFilter = (node: NodeInfo) => Rejection | undefined

/** The pod fits no node, regardless of the nodes' state. */
export interface PodRejection {
  reason: string
  isTemporary?: boolean
}

export interface Filter {
  /** Upstream's name of the plugin. */
  readonly name: string
  /**
   * Looks at the pod and the cluster once; undefined when this filter has nothing to say about the pod, a
   * PodRejection when no node can do.
   */
  prepare(pod: PodInfo, snapshot: Snapshot): NodeFilter | PodRejection | undefined
  /** Its answer for one node depends on pods of other nodes too. */
  readonly looksAround?: boolean
}

export function unresolvable(reason: string): Rejection {
  return { reasons: [reason], isResolvable: false }
}

export function resolvable(...reasons: string[]): Rejection {
  return { reasons, isResolvable: true }
}

export function temporary(reason: string): Rejection {
  return { ...unresolvable(reason), isTemporary: true }
}
