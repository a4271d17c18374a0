import type { KubernetesObject } from '../../../../../api/object/object.ts'
import {
  daemonsets,
  deployments,
  namespaces,
  nodes as nodesRef,
  pods,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Outage } from '../../cluster-health/index.ts'
import { firstOf, type Objects, ownerOf } from './diagnosis/objects.ts'
import { diagnosePod } from './diagnosis/pod.ts'
import { diagnoseWorkload, type PodOwner, refusedPods } from './diagnosis/workload.ts'
import { missingBackends } from './missing-backends.ts'
import { hasNoReadyPod, named, type Workload } from './rules.ts'
import { isMuted } from './selection.ts'
import { isStarting } from './starting.ts'
import { type ClusterState, objectsIn } from './view-objects.ts'
import { workloadUnavailable } from './warnings.ts'

/** The applications that are down in this node's copy of the state. */
export function currentOutages(state: ClusterState): Outage[] {
  const unserved = missingBackends(state).map((warning): Outage => ({ warning, nodes: [], isOwnFault: true }))
  return [...workloadOutages(state), ...unserved]
}

export function podsOf(objects: Objects, kind: string, { metadata }: KubernetesObject): Pod[] {
  const owner = `${kind.toLowerCase()}/${metadata?.name}`
  return objects.list(pods)!.filter((pod) => ownerOf(pod) === owner)
}

function workloadOutages(state: ClusterState): Outage[] {
  const { view, nowMs } = state
  const down = [deployments, statefulsets, daemonsets].flatMap((ref) =>
    (view.list(ref) as Workload[])
      .filter((one) => hasNoReadyPod(one) && !isMuted(one, view.get(namespaces, '', named(one).namespace)?.object))
      .map((one) => ({ ...named(one), kind: ref.kind, object: one })),
  )
  const nodeOf = (name: string) => view.get(nodesRef, '', name)?.object as Node | undefined
  return down.map(({ object, ...workload }) => {
    const objects = objectsIn(state, workload.namespace)
    const own = podsOf(objects, workload.kind, object)
    const nodes = [...new Set(own.flatMap(({ spec }) => spec?.nodeName ?? []))]
    const diagnosis = diagnoseWorkload(objects, workload.kind, object, own)
    return {
      warning: workloadUnavailable(workload, diagnosis),
      nodes,
      isOwnFault: diagnosis?.isOwnFault,
      isStarting: isStarting(object, own, nodeOf, nowMs, diagnosis?.isOwnFault),
    }
  })
}

/** The cause for the first few pods of a workload that is down, or for the lack of any, as it follows "because". */
export const whyNotReadyIn =
  (stateNow: () => ClusterState) =>
  (own: readonly Pod[], kind: string, workload: KubernetesObject): string | undefined => {
    const objects = objectsIn(stateNow(), named(workload).namespace)
    const current = own.filter(({ metadata }) => !metadata?.deletionTimestamp).slice(0, 3)
    if (current.length === 0) return refusedPods(objects, kind, workload as PodOwner)?.because
    return firstOf(current, (pod) => diagnosePod(objects, pod))?.because
  }
