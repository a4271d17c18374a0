import { isReason } from '../../../../api/object/api-error.ts'
import { isEqualJson } from '../../../../api/object/json-value.ts'
import { millisOf, timestamp } from '../../../../api/object/time.ts'
import { nodes as nodesRef, pods as podsRef } from '../../../../api/schema/generated/resources.ts'
import type { Node, Pod, PodSpec, Taint } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import type { Writer } from '../../controller-runtime/writer.ts'
import { isDeleting, keyOf, nameOf } from '../../object/meta.ts'
import { withPodCondition } from '../../object/pod.ts'
import { tolerates } from '../../object/taint.ts'
import { nodeNameIndex, podNodeNames } from './controller.ts'

/**
 * When a pod must be evicted for NoExecute taints: at once if it does not tolerate one, after its shortest toleration
 * otherwise, or never (undefined).
 * Source: pkg/controller/tainteviction/taint_eviction.go, processPodOnNode.
 * @returns milliseconds since the epoch
 */
export function evictionTimeMs(
  pod: { metadata?: Pod['metadata']; spec?: Partial<PodSpec> },
  taints: readonly Taint[],
  nowMs: number,
): number | undefined {
  const evicting = taints.filter(({ effect }) => effect === 'NoExecute')
  // One that comes to a tainted node has its whole time.
  const made = pod.metadata?.creationTimestamp
  const madeMs = made ? millisOf(made) : 0
  let earliest: number | undefined
  for (const taint of evicting) {
    const matching = (pod.spec?.tolerations ?? []).filter((toleration) => tolerates(toleration, taint))
    if (matching.length === 0) return nowMs
    for (const { tolerationSeconds } of matching) {
      if (tolerationSeconds === undefined) continue
      const sinceMs = taint.timeAdded === undefined ? nowMs : millisOf(taint.timeAdded)
      const dueMs = Math.max(sinceMs, madeMs) + Math.max(0, tolerationSeconds) * 1000
      if (earliest === undefined || dueMs < earliest) earliest = dueMs
    }
  }
  return earliest
}

/** Evicts each pod from a tainted node when its toleration expires. */
export function taintEvictionController({ informers, clock }: ControlContext): ControllerDefinition {
  const nodes = informers.of(nodesRef)
  const pods = informers.indexed(podsRef, nodeNameIndex, podNodeNames)
  const podKeysOf = (node: Node) => pods.byIndex(nodeNameIndex, nameOf(node)).map(keyOf)
  const hasEvicting = ({ spec }: Node) => spec?.taints?.some(({ effect }) => effect === 'NoExecute') ?? false
  return {
    name: 'taint-eviction-controller',
    account: 'node-controller',
    watches: [
      {
        ref: nodesRef,
        added: (node) => (hasEvicting(node as Node) ? podKeysOf(node as Node) : []),
        updated: (previous, node) =>
          isEqualJson((previous as Node).spec?.taints, (node as Node).spec?.taints) ? [] : podKeysOf(node as Node),
        deleted: () => [],
      },
      watch(podsRef, (pod: Pod) => {
        const node = nodes.get(pod.spec?.nodeName ?? '')
        return node && hasEvicting(node) ? [keyOf(pod)] : []
      }),
    ],
    async reconcile(key, writer) {
      const pod = pods.get(key)
      const node = nodes.get(pod?.spec?.nodeName ?? '')
      if (!pod || !node || isDeleting(pod)) return undefined
      const nowMs = clock.nowMs()
      const dueMs = evictionTimeMs(pod, node.spec?.taints ?? [], nowMs)
      if (dueMs === undefined) return undefined
      if (dueMs > nowMs) return dueMs - nowMs
      await evictForTaint(pod, '', writer, nowMs)
      return undefined
    },
  }
}

/** @param of the kind of tainted object, as it appears in the reason; empty for a node */
export async function evictForTaint(pod: Pod, of: '' | 'Device', writer: Writer, nowMs: number): Promise<void> {
  writer.event(pod, 'Normal', `${of}TaintManagerEviction`, `Marking for deletion Pod ${keyOf(pod)}`)
  const message = `${of} Taint manager: deleting due to NoExecute taint`.trim()
  const target = { type: 'DisruptionTarget', status: 'True', reason: `DeletionBy${of}TaintManager`, message }
  const marked = withPodCondition(pod, { ...target, lastTransitionTime: timestamp(nowMs) })
  try {
    await writer.updateStatus(podsRef, marked)
  } catch (error) {
    if (!isReason(error, 'NotFound')) throw error
  }
  await writer.delete(podsRef, pod)
}
