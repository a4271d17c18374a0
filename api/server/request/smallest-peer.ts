import { budgetFor } from '../../../mesh/thread/memory-budget.ts'
import { memoryLimitAnnotation } from '../../object/capabilities.ts'
import { isEdgeNode } from '../../object/edge-node.ts'
import type { Node } from '../../schema/generated/types/core-v1.ts'
import { parseQuantity } from '../../schema/quantity.ts'

export interface PeerBudget {
  node: string
  budgetBytes: number
}

/** The full peer with the least memory. Every full peer stores all objects, whichever node has accepted them. */
export function smallestPeer(nodes: readonly Node[]): PeerBudget | undefined {
  const budgets = nodes.flatMap((node): PeerBudget[] => {
    const { metadata, status } = node
    const machineBytes = Number((parseQuantity(status?.capacity?.memory ?? '0')?.nanos ?? 0n) / 1_000_000_000n)
    const limitBytes = Number(metadata!.annotations?.[memoryLimitAnnotation])
    // A Node of another kubelet has no annotation, and stores nothing.
    if (isEdgeNode(node) || !(machineBytes > 0 && limitBytes > 0)) return []
    return [{ node: metadata!.name!, budgetBytes: budgetFor(machineBytes, limitBytes).totalBytes }]
  })
  return budgets.sort((a, b) => a.budgetBytes - b.budgetBytes)[0]
}
