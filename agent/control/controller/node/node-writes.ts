/** The writes that follow from a node's silence, on main and on a branch. */
import { isReason } from '../../../../api/object/api-error.ts'
import { type Verdict, verdictAnnotation, verdictOf } from '../../../../api/object/site.ts'
import { timestamp } from '../../../../api/object/time.ts'
import { nodes as nodesRef, pods as podsRef } from '../../../../api/schema/generated/resources.ts'
import type { Node, Pod, Taint } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Writer } from '../../controller-runtime/writer.ts'
import { isEquivalent } from '../../object/equal.ts'
import { verdictTimeAnnotation, verdictTimeMs } from '../../object/failed-over.ts'
import { fenceAnnotation } from '../../object/fencing.ts'
import { nameOf } from '../../object/meta.ts'
import { isReady, podCondition, withPodCondition } from '../../object/pod.ts'
import { readiness, unknownConditions } from './lifecycle.ts'

const unreachableKey = 'node.kubernetes.io/unreachable'

/** Returns false if the node's conditions were Unknown already. */
export async function markUnknown(node: Node, writer: Writer, nowMs: number): Promise<boolean> {
  const conditions = unknownConditions(node, nowMs)
  if (!conditions) return false
  if (readiness(node) === 'True') {
    writer.event(node, 'Normal', 'NodeNotReady', `Node ${nameOf(node)} status is now: NodeNotReady`)
  }
  await writer.updateStatus(nodesRef, { ...node, status: { ...node.status, conditions } })
  return true
}

/**
 * Verdict and taints change in one write. Otherwise a returning node would for a moment have an overdue NoExecute taint
 * without the verdict that protects its pods.
 */
export async function writeVerdict(
  node: Node,
  verdict: Verdict | undefined,
  taints: Taint[],
  writer: Writer,
  nowMs: number,
): Promise<void> {
  const isSame = verdict === verdictOf(node) && (verdict === undefined || verdictTimeMs(node) !== undefined)
  if (isSame && isEquivalent(taints, node.spec?.taints ?? [])) return
  const { [verdictAnnotation]: _, [verdictTimeAnnotation]: __, ...annotations } = node.metadata?.annotations ?? {}
  if (verdict) Object.assign(annotations, { [verdictAnnotation]: verdict, [verdictTimeAnnotation]: timestamp(nowMs) })
  // The node may lift its fence during the cut. A server that still reaches this store writes the mark again.
  if (verdict === 'cut-off') delete annotations[fenceAnnotation]
  // The time of the cut does not count. After a long cut, a healthy node may redial minutes later than its neighbour.
  const restarted = (taint: Taint) => (taint.key === unreachableKey ? { ...taint, timeAdded: timestamp(nowMs) } : taint)
  const written = !isSame && verdict === undefined ? taints.map(restarted) : taints
  await writer.update(nodesRef, {
    ...node,
    metadata: isSame ? node.metadata : { ...node.metadata, annotations },
    spec: { ...node.spec, taints: written.length > 0 ? written : undefined },
  })
}

const verdictEvents = {
  dead: ['NodeDead', 'is down: its neighbours get no response from it'],
  'cut-off': ['NodeCutOff', 'is cut off: no node of its site is reachable'],
  lost: ['NodeLost', 'is lost: its site was given up, or has been cut off for too long'],
  none: ['NodeReturned', 'is reachable again'],
  missing: ['NodeMissing', 'has not returned with its site'],
} as const

/** @param node as it was before the verdict was written */
export function recordVerdict(node: Node, verdict: Verdict | undefined, writer: Writer): void {
  if (verdict === verdictOf(node)) return
  const outcome = verdict ?? (readiness(node) === 'Unknown' ? 'missing' : 'none')
  const [reason, text] = verdictEvents[outcome]
  writer.event(node, outcome === 'none' ? 'Normal' : 'Warning', reason, `Node ${nameOf(node)} ${text}`)
}

/** Services must not send anything to pods of a node that is not ready. */
export async function markPodsNotReady(pods: readonly Pod[], writer: Writer, nowMs: number): Promise<void> {
  for (const pod of pods) {
    if (!isReady(pod)) continue
    const { reason: _, message: __, ...ready } = podCondition(pod, 'Ready')!
    const condition = { ...ready, status: 'False', lastTransitionTime: timestamp(nowMs) }
    try {
      await writer.updateStatus(podsRef, withPodCondition(pod, condition))
      writer.event(pod, 'Warning', 'NodeNotReady', 'Node is not ready')
    } catch (error) {
      if (!isReason(error, 'NotFound')) throw error
    }
  }
}
