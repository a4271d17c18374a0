import { isReason } from '../../../api/object/api-error.ts'
import { timestamp } from '../../../api/object/time.ts'
import { nodes as nodesRef, pods as podsRef } from '../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../controller-runtime/context.ts'
import { type ControllerDefinition, reads } from '../controller-runtime/controller.ts'
import { byCreation, isDeleting, nameOf, uidOf } from '../object/meta.ts'
import { isFinished, withPodCondition } from '../object/pod.ts'

/** Source of the figures: pkg/controller/podgc/gc_controller.go and the controller manager's defaults. */
const periodMs = 20_000
const quarantineMs = 40_000
const maxTerminated = 12_500
const outOfServiceTaint = 'node.kubernetes.io/out-of-service'

export interface PodGarbage {
  pod: Pod
  /** Why a pod that did not end by itself is disrupted. */
  message?: string
}

/**
 * The pods to garbage-collect: surplus terminated pods, pods of long-deleted nodes, terminating unscheduled pods, and
 * terminating pods on out-of-service nodes.
 * Source: pkg/controller/podgc/gc_controller.go.
 * @param missingSinceMs when each absent node was first missed
 */
export function garbagePods(
  pods: readonly Pod[],
  nodes: ReadonlyMap<string, Node>,
  missingSinceMs: ReadonlyMap<string, number>,
  nowMs: number,
): PodGarbage[] {
  const garbage = new Map<string, PodGarbage>()
  const add = (pod: Pod, message?: string) => {
    if (!garbage.has(uidOf(pod))) garbage.set(uidOf(pod), { pod, message })
  }
  const ended = pods.filter(isFinished).sort(byCreation)
  for (const pod of ended.slice(0, Math.max(0, ended.length - maxTerminated))) add(pod)
  for (const pod of pods) {
    const nodeName = pod.spec?.nodeName
    if (!nodeName) {
      if (isDeleting(pod)) add(pod)
      continue
    }
    const node = nodes.get(nodeName)
    const sinceMs = missingSinceMs.get(nodeName)
    if (!node && sinceMs !== undefined && nowMs - sinceMs >= quarantineMs) {
      add(pod, 'PodGC: node no longer exists')
    }
    const isOut = node?.spec?.taints?.some(({ key }) => key === outOfServiceTaint) ?? false
    const isReady = node?.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false
    if (isOut && !isReady && isDeleting(pod)) add(pod)
  }
  return [...garbage.values()]
}

function failedPod(pod: Pod, message: string | undefined, nowMs: number): Pod {
  const disrupted = { type: 'DisruptionTarget', status: 'True', reason: 'DeletionByPodGC', message }
  const said =
    message === undefined ? pod : withPodCondition(pod, { ...disrupted, lastTransitionTime: timestamp(nowMs) })
  return { ...said, status: { ...said.status, phase: 'Failed' } }
}

export function podGcController({ client, informers, clock }: ControlContext): ControllerDefinition {
  const pods = informers.of(podsRef)
  const nodes = informers.of(nodesRef)
  const missingSinceMs = new Map<string, number>()
  return {
    name: 'pod-garbage-collector',
    initial: ['all'],
    watches: [{ ref: nodesRef, added: () => [], updated: () => [], deleted: () => ['all'] }, reads(podsRef)],
    async reconcile(_key, writer) {
      const nowMs = clock.monotonicMs()
      const known = new Map(nodes.list().map((node): [string, Node] => [nameOf(node), node]))
      const all = pods.list()
      const used = new Set(all.map((pod) => pod.spec?.nodeName).filter((name) => name && !known.has(name)))
      for (const name of missingSinceMs.keys()) if (!used.has(name)) missingSinceMs.delete(name)
      for (const name of used) if (!missingSinceMs.has(name!)) missingSinceMs.set(name!, nowMs)
      if ([...missingSinceMs.values()].some((sinceMs) => nowMs - sinceMs >= quarantineMs)) {
        // Pods and their files go for this: which nodes there are, the newest state says, and not an informer that may be late.
        for (const node of (await client.resource(nodesRef).list()).items) known.set(nameOf(node), node)
      }
      for (const { pod, message } of garbagePods(all, known, missingSinceMs, nowMs)) {
        // No worker will say that it ended, and a Job may wait for that before it lets the pod go.
        try {
          if (!isFinished(pod)) await writer.updateStatus(podsRef, failedPod(pod, message, clock.nowMs()))
          await writer.delete(podsRef, pod, { gracePeriodSeconds: 0 })
        } catch (error) {
          // Gone, or changed by somebody else: the next round sees which.
          if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
        }
      }
      return periodMs
    },
  }
}
