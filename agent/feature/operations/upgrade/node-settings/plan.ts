/** Which node tries its settings next. Pure. All full peers reach the same result from the same objects. */

import { type NodeFacts, rolloutOrder } from '../plan/order.ts'
import type { Report } from './desired.ts'

export interface NodeState extends NodeFacts {
  /** Without a report on its goal, a node is `Unreported` at first, and then `Silent`. */
  state: Report['phase'] | 'Unreported' | 'Silent'
  goal: string
}

/** `trying` has the turn. Any other node in a trial has not returned in time. */
export const hasFailed = ({ name, state }: NodeState, trying?: string): boolean =>
  state === 'Failed' || (state === 'Trial' && name !== trying)

/** An edge node is less trusted, so its failure stops only the other edge nodes. */
export const stopperOf = (node: NodeState, nodes: readonly NodeState[], trying?: string): NodeState | undefined =>
  nodes.find((other) => hasFailed(other, trying) && (node.isEdge || !other.isEdge))

/** In the order of an upgrade. Nodes that are offline, wait for something or cannot take their settings are passed over. */
export function nextNode(nodes: readonly NodeState[]): NodeState | undefined {
  const rankOf = ({ isEdge, role }: NodeState) => (isEdge ? 2 : Number(role === 'leader'))
  const first = rolloutOrder(nodes)
    .sort((a, b) => rankOf(a) - rankOf(b))
    .find(({ isOnline, state }) => isOnline && (state === 'Staged' || state === 'Unreported'))
  return first?.state === 'Staged' && !stopperOf(first, nodes) ? first : undefined
}
