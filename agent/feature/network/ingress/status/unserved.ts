import { hasCapability, lackText } from '../../../../../api/object/capabilities.ts'
import { ingressNamespacesAnnotation, isEdgeNode, listsNamespace } from '../../../../../api/object/edge-node.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isOnNetwork } from '../../../../network/ownership/announcement-plan.ts'
import { runsProxy } from '../../../../network/ownership/ingress-state.ts'

/**
 * Why no node serves a namespace's routes, at all or at their pool addresses. Pure. It believes edge nodes, so the result
 * is only shown, and decides nothing.
 */
export function whyUnserved(
  nodes: readonly Node[],
  namespace: string,
  poolAddresses: readonly string[],
  isBound = false,
): string[] {
  const serves = (node: Node) => proxyObstacle(node, namespace, isBound) === undefined
  if (nodes.length > 0 && !nodes.some(serves))
    return [`no node serves it: ${proxyObstacle(nodes[0]!, namespace, isBound)}`]
  return poolAddresses.flatMap((address) => {
    const near = nodes.filter((node) => isOnNetwork(node, address))
    // The address may be routed, or announced on a named interface.
    if (near.length === 0 || near.some((node) => serves(node) && hasCapability(node, 'load-balancer'))) return []
    return `no node serves it at ${address}: ${proxyObstacle(near[0]!, namespace, isBound) ?? lackText(near[0]!, 'load-balancer')}`
  })
}

function proxyObstacle(node: Node, namespace: string, isBound: boolean): string | undefined {
  const name = node.metadata?.name
  if (!runsProxy(node)) return `${name} has the label skein.local/ingress=false`
  if (isEdgeNode(node) && !isBound && !listsNamespace(node, ingressNamespacesAnnotation, namespace))
    return `add ${namespace} to the annotation ${ingressNamespacesAnnotation} of the edge node ${name}`
  return lackText(node, 'ingress')
}
