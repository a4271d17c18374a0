import type { DaemonSet, DaemonSetStatus } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { backoffMs } from '../../../../mesh/clock/backoff.ts'
import { byCreation, isDeleting, nameOf, uidOf } from '../../object/meta.ts'
import { isAvailable, isReady, phaseOf, untilAvailableMs } from '../../object/pod.ts'
import { revisionHashLabel } from '../../object/revision.ts'
import { placementOn, targetNodeOf } from './placement.ts'
import { allowsSurge, planRollingUpdate, surplusPods } from './rolling-update.ts'

/** Failed daemons are replaced after a back-off that doubles. Source: daemon_controller.go, failedPodsBackoff. */
const failedPodsBackoff = { firstMs: 1000, maxMs: 15 * 60_000 }

/** How often the daemon of a node failed, and since when. */
export interface Failure {
  count: number
  lastMs: number
}

export interface DaemonSetInput {
  set: DaemonSet
  nodes: readonly Node[]
  /** Pods that belong to it. */
  pods: readonly Pod[]
  /** Label value of pods made of the present template. */
  updateHash: string
  failures: Map<string, Failure>
  nowMs: number
}

export interface DaemonSetPlan {
  /** Names of nodes that get a daemon. */
  create: string[]
  remove: Pod[]
  /** Those of `remove` that have ended by themselves. */
  ended: Set<string>
  status: DaemonSetStatus
  checkAfterMs?: number
}

/**
 * Plans one sync: one daemon pod on every eligible node, or two during an update with surge.
 * Source: k8s.io/kubernetes/pkg/controller/daemon/{daemon_controller,update}.go.
 */
export function planDaemonSet(input: DaemonSetInput): DaemonSetPlan {
  const { set, nodes, pods, nowMs } = input
  const plan: DaemonSetPlan = { create: [], remove: [], ended: new Set(), status: {} as DaemonSetStatus }
  const byNode = groupByNode(pods)
  const waits: number[] = []
  if (!isDeleting(set)) {
    for (const node of nodes) placeOn(node, byNode.get(nameOf(node)) ?? [], input, plan, waits)
    removeFromMissingNodes(nodes, byNode, plan)
    if (set.spec?.updateStrategy?.type !== 'OnDelete') update(input, byNode, plan)
  }
  plan.status = daemonSetStatus(input, byNode)
  const nextMs = untilAvailableMs(pods, set.spec?.minReadySeconds ?? 0, nowMs)
  const times = nextMs === undefined ? waits : [...waits, nextMs]
  plan.checkAfterMs = times.length > 0 ? Math.min(...times) : undefined
  return plan
}

function groupByNode(pods: readonly Pod[]): Map<string, Pod[]> {
  const groups = new Map<string, Pod[]>()
  for (const pod of pods) {
    const nodeName = targetNodeOf(pod)
    if (nodeName === undefined) continue
    const group = groups.get(nodeName) ?? []
    groups.set(nodeName, group)
    group.push(pod)
  }
  return groups
}

/** Source: daemon_controller.go, podsShouldBeOnNode. */
function placeOn(node: Node, pods: Pod[], input: DaemonSetInput, plan: DaemonSetPlan, waits: number[]): void {
  const { set, failures, nowMs } = input
  const { shouldRun, shouldContinue } = placementOn(set, node)
  const name = nameOf(node)
  if (!shouldContinue) {
    plan.remove.push(...pods.filter((pod) => !isDeleting(pod)))
    return
  }
  const isEmpty = allowsSurge(set) ? pods.every(isDeleting) : pods.length === 0
  if (isEmpty) {
    if (shouldRun) plan.create.push(name)
    return
  }
  const running: Pod[] = []
  for (const pod of pods) {
    if (isDeleting(pod)) continue
    if (phaseOf(pod) === 'Failed' || phaseOf(pod) === 'Succeeded') {
      const failure = failures.get(name) ?? { count: 0, lastMs: Number.NEGATIVE_INFINITY }
      const delayMs = backoffMs(failedPodsBackoff, failure.count)
      if (nowMs < failure.lastMs + delayMs) {
        waits.push(failure.lastMs + delayMs - nowMs)
        continue
      }
      // Long without a failure: it starts anew.
      const isForgotten = nowMs - failure.lastMs > 2 * failedPodsBackoff.maxMs
      failures.set(name, { count: isForgotten ? 1 : failure.count + 1, lastMs: nowMs })
      plan.remove.push(pod)
      plan.ended.add(uidOf(pod))
    } else running.push(pod)
  }
  plan.remove.push(...surplusPods(running, input))
}

function removeFromMissingNodes(nodes: readonly Node[], byNode: Map<string, Pod[]>, plan: DaemonSetPlan): void {
  const known = new Set(nodes.map(nameOf))
  for (const [name, pods] of byNode) {
    // Those that have a node are the pod collector's: it makes sure that the node is gone for good.
    if (!known.has(name)) plan.remove.push(...pods.filter((pod) => !pod.spec?.nodeName && !isDeleting(pod)))
  }
}

function update(input: DaemonSetInput, byNode: Map<string, Pod[]>, plan: DaemonSetPlan): void {
  const isUnsettled = plan.remove.length + plan.create.length > 0
  // Upstream too looks at a surge only when nothing else is to be done.
  if (allowsSurge(input.set) && isUnsettled) return
  const removed = new Set(plan.remove)
  const staying = new Map([...byNode].map(([name, pods]) => [name, pods.filter((pod) => !removed.has(pod))]))
  const { remove, create } = planRollingUpdate({ ...input, byNode: staying })
  plan.remove.push(...remove)
  plan.create.push(...create)
}

/** Source: daemon_controller.go, updateDaemonSetStatus. */
function daemonSetStatus(
  { set, nodes, updateHash, nowMs }: DaemonSetInput,
  byNode: Map<string, Pod[]>,
): DaemonSetStatus {
  const minReadySeconds = set.spec?.minReadySeconds ?? 0
  const counts = { desired: 0, current: 0, wrong: 0, ready: 0, updated: 0, available: 0 }
  for (const node of nodes) {
    const pods = [...(byNode.get(nameOf(node)) ?? [])].sort(byCreation)
    if (!placementOn(set, node).shouldRun) {
      if (pods.length > 0) counts.wrong++
      continue
    }
    counts.desired++
    const [pod] = pods
    if (!pod) continue
    counts.current++
    if (isReady(pod)) counts.ready++
    if (isAvailable(pod, minReadySeconds, nowMs)) counts.available++
    if (pod.metadata?.labels?.[revisionHashLabel] === updateHash) counts.updated++
  }
  return {
    currentNumberScheduled: counts.current,
    numberMisscheduled: counts.wrong,
    desiredNumberScheduled: counts.desired,
    numberReady: counts.ready,
    observedGeneration: set.metadata?.generation,
    updatedNumberScheduled: counts.updated,
    numberAvailable: counts.available,
    numberUnavailable: counts.desired - counts.available,
    collisionCount: set.status?.collisionCount,
    conditions: set.status?.conditions,
  }
}
