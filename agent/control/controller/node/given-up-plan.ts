/** Which pods of an unreachable or fenced node are given up, so that their connections can be reset. Pure. */

import { millisOf } from '../../../../api/object/time.ts'
import type { Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { type GivenUpPods, givenUpPodsOf, unreachableSince } from '../../../network/address/given-up-pods.ts'
import { verdictFor } from '../../controller-runtime/away-pods.ts'
import { creationTimeMs, isFailedOver } from '../../object/failed-over.ts'
import { fenceMarkOf } from '../../object/fencing.ts'
import { controllerOf } from '../../object/meta.ts'
import { isFinished, podCondition } from '../../object/pod.ts'
import { claimNamesOf } from '../../object/pod-pvcs.ts'

export interface PodFacts {
  pod: Pod
  /** The object was deleted before the node had confirmed the end of the pod. */
  isGone: boolean
  /** Of the pod's namespace. */
  isAutonomous: boolean
  isBound: boolean
}

export interface GivenUpPlan {
  /** The Node's annotation. */
  givenUp: GivenUpPods | undefined
  /** When a grace period ends, in milliseconds since the epoch. Infinite if there is none. */
  nextMs: number
}

const never = Number.POSITIVE_INFINITY

/** Pods stay listed until the outage ends, because their objects may disappear before every node has seen the list. */
export function planGivenUp(node: Node, pods: readonly PodFacts[], nowMs: number): GivenUpPlan {
  const outage = { unreachableSince: unreachableSince(node), fencedAtMs: fenceMarkOf(node)?.atMs }
  const listed = givenUpPodsOf(node)
  const isSameOutage = (['unreachableSince', 'fencedAtMs'] as const).some(
    (key) => outage[key] !== undefined && outage[key] === listed?.[key],
  )
  const running = pods.filter(({ pod }) => !isFinished(pod)).map((one) => ({ ...one, dueMs: givenUpAtMs(node, one) }))
  const due = running.filter(({ dueMs }) => dueMs <= nowMs)
  const living = running.filter(({ dueMs, isGone }) => dueMs > nowMs && !isGone)
  // An address or a port may have passed to another pod.
  const collect = <T>(before: T[] | undefined, of: (facts: PodFacts) => T[]): T[] => {
    const all = new Set([...(isSameOutage ? before! : []), ...due.flatMap(of)])
    return [...all.difference(new Set(living.flatMap(of)))].sort()
  }
  const [addresses, hostPorts] = [collect(listed?.addresses, addressesOf), collect(listed?.hostPorts, hostPortsOf)]
  return {
    givenUp: addresses.length + hostPorts.length > 0 ? { ...outage, addresses, hostPorts } : undefined,
    nextMs: Math.min(...living.map(({ dueMs }) => dueMs)),
  }
}

function givenUpAtMs(node: Node, { pod, isGone, isAutonomous, isBound }: PodFacts): number {
  const deadline = pod.metadata?.deletionTimestamp
  const fence = isBound ? fenceMarkOf(node) : undefined
  if (fence && (isGone || deadline !== undefined || (isStateful(pod) && creationTimeMs(pod) <= fence.atMs))) return 0
  const verdict = verdictFor(pod, node, isBound)
  // The other side of the cut manages the pods of an autonomous namespace.
  if (unreachableSince(node) === undefined || (isAutonomous && verdict === 'cut-off')) return never
  if (isGone) return 0
  if (deadline === undefined) return never
  const isEvicted = isFailedOver(pod) || podCondition(pod, 'DisruptionTarget')?.reason === 'DeletionByTaintManager'
  // Behind a cut line, a terminating pod may still be finishing its requests.
  return verdict === 'dead' || isEvicted ? 0 : millisOf(deadline)
}

/** A fence takes these pods away without an eviction. */
const isStateful = (pod: Pod): boolean => controllerOf(pod)?.kind === 'StatefulSet' || claimNamesOf(pod).length > 0

function addressesOf({ pod: { spec, status } }: PodFacts): string[] {
  return spec?.hostNetwork ? [] : (status?.podIPs ?? [{ ip: status?.podIP }]).flatMap(({ ip }) => ip ?? [])
}

function hostPortsOf({ pod: { spec, status } }: PodFacts): number[] {
  if (!spec || !status?.podIP) return []
  return [...(spec.initContainers ?? []), ...spec.containers]
    .flatMap(({ ports }) => ports ?? [])
    .filter(({ protocol = 'TCP' }) => protocol === 'TCP')
    .flatMap(({ hostPort, containerPort }) => hostPort || (spec.hostNetwork ? containerPort : []))
}
