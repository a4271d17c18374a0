/** Rollouts, deletions, drains and API extensions that will not continue until a person acts. Pure. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import {
  apiservices,
  daemonsets,
  deployments,
  jobs,
  mutatingwebhookconfigurations,
  namespaces,
  nodes,
  persistentvolumeclaims,
  poddisruptionbudgets,
  pods,
  services,
  statefulsets,
  validatingwebhookconfigurations,
} from '../../../../../api/schema/generated/resources.ts'
import type { ValidatingWebhookConfiguration } from '../../../../../api/schema/generated/types/admissionregistration-v1.ts'
import type { APIService } from '../../../../../api/schema/generated/types/apiregistration-v1.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isFinished, isReady, podCondition } from '../../../../control/object/pod.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { availabilityOf, blockedDeletion, blockedEviction, unavailableApi, unservedBy } from './diagnosis/blocked.ts'
import { firstOf, maxStartMs, safe } from './diagnosis/objects.ts'
import { isNodeReady } from './diagnosis/scheduling.ts'
import { diagnoseWorkload, type PodOwner } from './diagnosis/workload.ts'
import { podsOf } from './outages.ts'
import { hasNoReadyPod, named } from './rules.ts'
import { isMuted, limited } from './selection.ts'
import { type ClusterState, objectsIn } from './view-objects.ts'
import { apiExtensionUnavailable, deletionStuck, drainBlocked, subjectOf, workloadStuck } from './warnings.ts'

/** Enough for the objects of an application to be applied or deleted, and for its pods to be scheduled. */
export const settleMs = 45_000
const maxListed = 20

/** It runs in every round of alerts, so an index says without reading any object that a kind has no suspect. */
export function suspects<T extends KubernetesObject>(
  refs: ResourceRef[],
  isSuspect: (object: T) => unknown,
): (state: ClusterState) => { ref: ResourceRef; object: T }[] {
  const valuesOf = (object: unknown) => (isSuspect(object as T) ? ['true'] : [])
  return ({ view }) =>
    refs
      .filter((ref) => view.index(ref, valuesOf).has('true'))
      .flatMap((ref) => (view.list(ref) as unknown as T[]).filter(isSuspect).map((object) => ({ ref, object })))
}

type Counted = PodOwner & { status?: Record<string, number | undefined> }

const incomplete = suspects<Counted>([deployments, statefulsets, daemonsets], (one) => {
  const { readyReplicas, numberReady, replicas = 0, desiredNumberScheduled = 0, updatedReplicas = 0 } = one.status ?? {}
  const [ready, wanted] = [readyReplicas ?? numberReady ?? 0, one.spec?.replicas ?? desiredNumberScheduled]
  return !hasNoReadyPod(one) && (ready < Math.max(wanted, replicas) || updatedReplicas < replicas)
})
const waitingJobs = suspects<Counted & { spec?: { suspend?: boolean } }>(
  [jobs],
  ({ spec, status }) => !spec?.suspend && !status?.ready && !status?.conditions?.some((one) => one.status === 'True'),
)
const terminating = suspects([namespaces, persistentvolumeclaims], ({ metadata }) => metadata?.deletionTimestamp)
const cordoned = suspects<Node>([nodes], (node) => node.spec?.unschedulable && isNodeReady(node))
const unavailable = suspects<APIService>([apiservices], (api) => availabilityOf(api)?.status === 'False')
const webhooks = suspects<ValidatingWebhookConfiguration>(
  [validatingwebhookconfigurations, mutatingwebhookconfigurations],
  () => true,
)

export const isOlder = ({ nowMs }: ClusterState, ms: number, time?: string | null): boolean =>
  nowMs - Date.parse(time ?? '') > ms

export function obstacles(state: ClusterState): Warning[] {
  return [stuckWorkloads, stuckDeletions, blockedDrains, deadExtensions].flatMap((find) =>
    limited(find(state), [], maxListed),
  )
}

function stuckWorkloads(state: ClusterState): Warning[] {
  const reported = new Set(state.warnings?.map(({ subject }) => subject))
  return [...incomplete(state), ...waitingJobs(state)].flatMap(({ ref: { kind }, object }) => {
    const workload = { ...named(object), kind }
    const objects = objectsIn(state, workload.namespace)
    const isDue = isOlder(state, settleMs, object.metadata?.creationTimestamp)
    const namespace = objects.get(namespaces, workload.namespace) as KubernetesObject
    if (!isDue || reported.has(subjectOf(workload)) || isMuted(object, namespace)) return []
    const own = podsOf(objects, kind, object).filter((pod) => !isFinished(pod))
    const diagnosis = diagnoseWorkload(objects, kind, object, own)
    if (!diagnosis) return []
    // Servers that fail or return have their own incidents, and some applications keep a standby pod unready.
    const isSettled = (node: Node) =>
      isNodeReady(node) &&
      isOlder(state, maxStartMs, node.status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime)
    const unready = own.filter((pod) => !isReady(pod))
    const isRollout =
      new Set(
        own.map(
          ({ metadata }) => metadata?.labels?.['pod-template-hash'] ?? metadata?.labels?.['controller-revision-hash'],
        ),
      ).size > 1
    const isWaiting = isRollout || unready.every(({ status }) => status?.phase === 'Pending')
    const hasLasted = unready.every((pod) =>
      isOlder(
        state,
        diagnosis.isOwnFault ? settleMs : maxStartMs,
        podCondition(pod, 'Ready')?.lastTransitionTime ?? pod.metadata?.creationTimestamp,
      ),
    )
    // A migration, a dump or a startup probe may take long. Only a Deployment says how long is too long.
    const isPreparing = unready.some(
      ({ status }) =>
        status?.initContainerStatuses?.some(({ state, ready }) => state?.running && !ready) ||
        status?.containerStatuses?.some(
          ({ state, started, restartCount }) => state?.running && !started && !restartCount,
        ),
    )
    if (isPreparing && !object.status?.conditions?.some(({ reason }) => reason === 'ProgressDeadlineExceeded'))
      return []
    const isStuck = hasLasted && (diagnosis.isOwnFault || (isWaiting && objects.list(nodes)!.every(isSettled)))
    return isStuck ? workloadStuck(workload, diagnosis) : []
  })
}

function stuckDeletions(state: ClusterState): Warning[] {
  return terminating(state).flatMap(({ ref, object }) => {
    const { namespace, name } = named(object)
    const objects = objectsIn(state, namespace || name)
    const isCovered = namespace && isMuted(objects.get(namespaces, namespace) as KubernetesObject)
    if (isCovered || !isOlder(state, settleMs, object.metadata?.deletionTimestamp)) return []
    const diagnosis = blockedDeletion(objects, ref.resource, object)
    return diagnosis ? deletionStuck({ kind: ref.kind, namespace, name }, diagnosis) : []
  })
}

function blockedDrains(state: ClusterState): Warning[] {
  return cordoned(state).flatMap(({ object }) => {
    const { name } = named(object)
    const budgeted = new Set(state.view.list(poddisruptionbudgets).map(({ metadata }) => metadata.namespace!))
    const diagnosis = firstOf(budgeted, (namespace) => {
      const objects = objectsIn(state, namespace)
      return firstOf(objects.list(pods)!, (pod) =>
        pod.spec?.nodeName === name ? blockedEviction(objects, pod) : undefined,
      )
    })
    return diagnosis ? drainBlocked(name, diagnosis) : []
  })
}

function deadExtensions(state: ClusterState): Warning[] {
  const apis = unavailable(state).flatMap(({ object }) => {
    const diagnosis = unavailableApi(object)
    const isDue = isOlder(
      state,
      diagnosis?.isOwnFault ? settleMs : maxStartMs,
      availabilityOf(object)?.lastTransitionTime,
    )
    return diagnosis && isDue ? apiExtensionUnavailable('APIService', safe(object.metadata?.name), diagnosis) : []
  })
  // A webhook whose pods are down shows as their workload's incident.
  const leftovers = webhooks(state).flatMap(({ ref: { kind }, object: { metadata, webhooks = [] } }) => {
    const missing = webhooks
      .flatMap(({ failurePolicy, clientConfig }) => (failurePolicy === 'Ignore' ? [] : (clientConfig.service ?? [])))
      .find(({ namespace, name }) => !state.view.get(services, namespace, name))
    if (!missing || !isOlder(state, settleMs, metadata?.creationTimestamp)) return []
    const name = safe(metadata?.name)
    return apiExtensionUnavailable(kind, name, unservedBy(missing, true, `${kind.toLowerCase()}/${name}`))
  })
  return [...apis, ...leftovers]
}
