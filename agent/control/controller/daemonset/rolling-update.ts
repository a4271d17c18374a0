import type { DaemonSet } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { scaledValue } from '../../object/int-or-percent.ts'
import { byCreation, isDeleting, nameOf } from '../../object/meta.ts'
import { isAvailable, isReady } from '../../object/pod.ts'
import { revisionHashLabel } from '../../object/revision.ts'
import { placementOn } from './placement.ts'

/** Source of all of this: k8s.io/kubernetes/pkg/controller/daemon/{update,daemon_controller}.go. */

export interface RollingUpdateInput {
  set: DaemonSet
  nodes: readonly Node[]
  /** Pods that are to stay, by the node they are meant for. */
  byNode: ReadonlyMap<string, readonly Pod[]>
  updateHash: string
  nowMs: number
}

/** The old pods to delete, and the nodes that get a new pod beside the old one. */
export interface RollingUpdatePlan {
  remove: Pod[]
  create: string[]
}

/** How many nodes of `total` may have two pods while they are updated. */
function surgeOf({ spec }: DaemonSet, total: number): number {
  const { type, rollingUpdate } = spec?.updateStrategy ?? {}
  return type === 'OnDelete' ? 0 : scaledValue(rollingUpdate?.maxSurge ?? 0, total, 'up')
}

export function allowsSurge(set: DaemonSet): boolean {
  return surgeOf(set, 1) > 0
}

function isNew(pod: Pod, updateHash: string): boolean {
  return pod.metadata?.labels?.[revisionHashLabel] === updateHash
}

/** The surplus running pods of one node. With surge, a working old pod may stay until the new pod is available. */
export function surplusPods(
  running: readonly Pod[],
  { set, updateHash, nowMs }: Omit<RollingUpdateInput, 'nodes' | 'byNode'>,
) {
  const sorted = [...running].sort(byCreation)
  if (!allowsSurge(set)) return sorted.slice(1)
  const fresh = sorted.find((pod) => isNew(pod, updateHash))
  const old = sorted.find((pod) => !isNew(pod, updateHash))
  const surplus = sorted.filter((pod) => pod !== fresh && pod !== old)
  const isReplaced = fresh && old && (!isReady(old) || isAvailable(fresh, set.spec?.minReadySeconds ?? 0, nowMs))
  return isReplaced ? [...surplus, old] : surplus
}

/** Plans the next step of a rolling update. */
export function planRollingUpdate(input: RollingUpdateInput): RollingUpdatePlan {
  const desired = input.nodes.filter((node) => placementOn(input.set, node).shouldRun)
  const maxSurge = surgeOf(input.set, desired.length)
  return maxSurge > 0 ? rollWithSurge(input, desired, maxSurge) : { remove: makeRoom(input, desired), create: [] }
}

/** Deletes old pods as far as maxUnavailable allows. */
function makeRoom({ set, byNode, updateHash, nowMs }: RollingUpdateInput, desired: readonly Node[]): Pod[] {
  const { maxUnavailable = 1 } = set.spec?.updateStrategy?.rollingUpdate ?? {}
  const most = Math.max(1, scaledValue(maxUnavailable, desired.length, 'up'))
  let unavailable = 0
  const useless: Pod[] = []
  const available: Pod[] = []
  for (const node of desired) {
    const pod = byNode.get(nameOf(node))?.find((other) => !isDeleting(other))
    const isUp = pod !== undefined && isAvailable(pod, set.spec?.minReadySeconds ?? 0, nowMs)
    if (!isUp) unavailable++
    // The pod is already unavailable, so replacing it costs nothing.
    if (pod && !isNew(pod, updateHash)) (isUp ? available : useless).push(pod)
  }
  return [...useless, ...available.slice(0, Math.max(0, most - unavailable))]
}

/**
 * Creates new pods beside the old ones. Pods on nodes that are no longer eligible are deleted once enough others are
 * available.
 */
function rollWithSurge(input: RollingUpdateInput, desired: readonly Node[], maxSurge: number): RollingUpdatePlan {
  const { set, byNode, updateHash, nowMs } = input
  const isUp = (pod: Pod | undefined) => pod !== undefined && isAvailable(pod, set.spec?.minReadySeconds ?? 0, nowMs)
  const wanted = new Set(desired.map(nameOf))
  const plan: RollingUpdatePlan = { remove: [], create: [] }
  const leaving: Pod[] = []
  const candidates: string[] = []
  let [surging, available] = [0, 0]
  for (const [nodeName, pods] of byNode) {
    const alive = pods.filter((pod) => !isDeleting(pod))
    const old = alive.find((pod) => !isNew(pod, updateHash))
    const fresh = alive.find((pod) => isNew(pod, updateHash))
    if (isUp(old ?? fresh)) available++
    if (!old) continue
    if (fresh) {
      if (isUp(fresh)) plan.remove.push(old)
      else surging++
    } else if (!wanted.has(nodeName)) (isUp(old) ? leaving : plan.remove).push(old)
    else if (isUp(old)) candidates.push(nodeName)
    else plan.create.push(nodeName)
  }
  plan.remove.push(...leaving.slice(0, Math.max(0, available - desired.length)))
  plan.create.push(...candidates.slice(0, Math.max(0, maxSurge - surging)))
  return plan
}
