/** When a pod leaves a tainted or unreachable node. */

import { millisOf } from '../../../../api/object/time.ts'
import type { ReplicaSet } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { Node, Pod, PodSpec, Taint } from '../../../../api/schema/generated/types/core-v1.ts'
import { verdictFor } from '../../controller-runtime/away-pods.ts'
import { creationTimeMs, verdictTimeMs } from '../../object/failed-over.ts'
import { fenceMarkOf } from '../../object/fencing.ts'
import { controllerOf } from '../../object/meta.ts'
import { claimNamesOf } from '../../object/pod-pvcs.ts'
import { isTolerated, tolerates } from '../../object/taint.ts'
import { defaultTolerationSeconds, type FailoverSettings } from './failover-settings.ts'
import { readiness } from './lifecycle.ts'

export interface EvictionFacts {
  pod: Pod
  /** The ReplicaSet that controls the pod. */
  replicaSet: ReplicaSet | undefined
  node: Node
  /** The node is the only one in its site. */
  isLone: boolean
  /** The pod's namespace is autonomous. */
  isAutonomous: boolean
  /** The pod's namespace is bound to a site. */
  isBound?: boolean
  settings: FailoverSettings
}

export interface Eviction {
  /** Milliseconds since the epoch. */
  dueMs: number
  /** Nothing needs to wait until the pod is gone. */
  isFailover: boolean
}

const unreachable: Taint = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }

/** Undefined if the pod stays. Verdicts and settings replace only the default toleration of the unreachable taint. */
export function planEviction(facts: EvictionFacts, nowMs: number): Eviction | undefined {
  const { pod, node, isAutonomous, settings } = facts
  const verdict = verdictFor(pod, node, facts.isBound)
  const applies = verdict === 'dead' ? isAutonomous || settings.isEnabled : verdict === 'lost' && isAutonomous
  const fence = facts.isBound ? fenceMarkOf(node) : undefined
  // A node that has just returned still has its verdict.
  const isGivenUp = applies && (readiness(node) === 'Unknown' || fence !== undefined)
  const isFailover = isGivenUp && isMovable(facts)
  const taints = node.spec?.taints ?? []
  const at = (dueMs: number | undefined) => (dueMs === undefined ? undefined : { dueMs, isFailover })
  if (!hasDefaultToleration(facts)) return at(evictionTimeMs(pod, taints, nowMs))

  const judgedMs = fence?.atMs ?? verdictTimeMs(node) ?? nowMs
  // A younger pod was put there in spite of the verdict, for example by a branch on which the node is alive.
  if (isGivenUp && (isFailover || verdict === 'lost') && creationTimeMs(pod) <= judgedMs) return at(nowMs)
  const taint = taints.find(({ key, effect }) => key === unreachable.key && effect === unreachable.effect)
  const otherMs = evictionTimeMs(
    pod,
    taints.filter((one) => one !== taint),
    nowMs,
  )
  if (!taint || (isAutonomous && verdict === 'cut-off')) return at(otherMs)
  const taintedMs = taint.timeAdded === undefined ? nowMs : millisOf(taint.timeAdded)
  // In an autonomous namespace, the time for which the node was cut off does not count.
  const sinceMs = Math.max(taintedMs, creationTimeMs(pod), isAutonomous && verdict ? judgedMs : 0)
  const toleratedMs = facts.isLone && !isAutonomous ? settings.loneNodeTolerationMs : defaultTolerationSeconds * 1000
  if (!isTolerated(taint, pod.spec?.tolerations) && !isAutonomous) return at(nowMs)
  return at(Math.min(sinceMs + toleratedMs, otherMs ?? Number.POSITIVE_INFINITY))
}

/** A Deployment's pod without PVCs, whose replacement would not go to the same node. */
function isMovable({ pod, replicaSet }: EvictionFacts): boolean {
  if (!replicaSet || controllerOf(replicaSet)?.kind !== 'Deployment' || claimNamesOf(pod).length > 0) return false
  return (
    !replicaSet.spec?.template?.spec?.nodeName &&
    !isTolerated({ ...unreachable, effect: 'NoSchedule' }, pod.spec?.tolerations)
  )
}

/** Whether admission added the pod's toleration. Only a template shows that a user wrote the very same one. */
function hasDefaultToleration({ pod, replicaSet }: EvictionFacts): boolean {
  const [first, second] = (pod.spec?.tolerations ?? []).filter((toleration) => tolerates(toleration, unreachable))
  // A leader that has just started can create a pod before admission is set up.
  if (!first) return true
  if (second || first.key !== unreachable.key || first.tolerationSeconds !== defaultTolerationSeconds) return false
  return !isTolerated(unreachable, replicaSet?.spec?.template?.spec?.tolerations)
}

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
