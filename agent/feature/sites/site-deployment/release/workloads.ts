/** How the workloads in a stack's namespace are judged, stopped and resumed. Pure. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { cronjobs, daemonsets, deployments, jobs, statefulsets } from '../../../../../api/schema/generated/resources.ts'
import type { DaemonSet, StatefulSet } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nextImagesOf } from '../../../../../api/schema/next-images.ts'
import { isComplete } from '../../../../control/controller/deployment/status.ts'
import { type ApiObject, isControlledBy, isDeleting } from '../../../../control/object/meta.ts'
import { isReady } from '../../../../control/object/pod.ts'
import { isOfRelease } from './marks.ts'

/** On a stopped workload: the number that resuming restores. Also a node label that no node has. */
const stoppedKey = 'skein.local/stopped'

export interface WorkloadKind<T extends KubernetesObject = KubernetesObject> {
  ref: ResourceRef<T>
  isReady(workload: T): boolean
  /** The replicas, or 1 for a running workload of a kind without replicas. */
  scaleOf(workload: T): number
  setScale(workload: T, scale: number): void
}

const kind = <T extends KubernetesObject>(
  ref: ResourceRef<T>,
  rules: NoInfer<Omit<WorkloadKind<T>, 'ref'>>,
): WorkloadKind => ({ ref, ...rules })

const replicated = {
  scaleOf: ({ spec }: { spec?: { replicas?: number } }): number => spec?.replicas ?? 1,
  setScale: ({ spec }: { spec?: object }, replicas: number) => Object.assign(spec!, { replicas }),
}

const suspendable = {
  scaleOf: ({ spec }: { spec?: { suspend?: boolean } }): number => (spec?.suspend ? 0 : 1),
  setScale: ({ spec }: { spec?: object }, scale: number) => Object.assign(spec!, { suspend: scale === 0 }),
}

export function isObserved({ metadata, status }: ApiObject & { status?: { observedGeneration?: number } }): boolean {
  return (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 0)
}

/** How many of its pods a StatefulSet replaces automatically. */
function rollingReplicas({ spec }: StatefulSet): number {
  const { type, rollingUpdate } = spec?.updateStrategy ?? {}
  return type === 'OnDelete' ? 0 : (spec?.replicas ?? 1) - (rollingUpdate?.partition ?? 0)
}

function isStatefulSetReady(set: StatefulSet): boolean {
  const { availableReplicas = 0, updatedReplicas = 0 } = set.status ?? {}
  return isObserved(set) && availableReplicas >= replicated.scaleOf(set) && updatedReplicas >= rollingReplicas(set)
}

function isDaemonSetReady(set: DaemonSet): boolean {
  const { desiredNumberScheduled: desired = 0, numberAvailable = 0, updatedNumberScheduled = 0 } = set.status ?? {}
  const isUpdated = set.spec?.updateStrategy?.type === 'OnDelete' || updatedNumberScheduled >= desired
  return isObserved(set) && isUpdated && numberAvailable >= desired
}

/** Only the release's own Jobs count. Helm waits for its hooks. */
function isJobDone(job: Job): boolean {
  return !isOfRelease(job) || job.spec?.suspend === true || job.status?.completionTime !== undefined
}

/** With the strategy `OnDelete`, a workload is ready although its pods have an earlier template. */
export function awaitsPodDeletion(workload: KubernetesObject): boolean {
  const { spec, status } = workload as StatefulSet & DaemonSet
  const { replicas, updatedReplicas, currentNumberScheduled, updatedNumberScheduled } = status ?? {}
  const isOutdated = (updatedReplicas ?? updatedNumberScheduled ?? 0) < (replicas ?? currentNumberScheduled ?? 0)
  return spec?.updateStrategy?.type === 'OnDelete' && isOutdated
}

export const workloadKinds: readonly WorkloadKind[] = [
  kind(deployments, { ...replicated, isReady: (one) => isComplete(one, one.status ?? {}) }),
  kind(statefulsets, { ...replicated, isReady: isStatefulSetReady }),
  kind(cronjobs, { ...suspendable, isReady: () => true }),
  kind(jobs, { ...suspendable, isReady: isJobDone }),
  kind(daemonsets, {
    isReady: isDaemonSetReady,
    scaleOf: ({ spec }) => (spec?.template.spec?.nodeSelector?.[stoppedKey] ? 0 : 1),
    setScale({ spec }, scale) {
      const pod = spec!.template.spec!
      if (scale === 0) pod.nodeSelector = { ...pod.nodeSelector, [stoppedKey]: 'true' }
      else delete pod.nodeSelector?.[stoppedKey]
    },
  }),
]

/** Undefined if there is nothing to change. An operator's workload is left alone, because the operator would scale it up again. */
export function stopped(kind: WorkloadKind, workload: ApiObject): KubernetesObject | undefined {
  const scale = kind.scaleOf(workload)
  if (scale === 0 || workload.metadata?.ownerReferences?.some((owner) => owner.kind !== 'CronJob')) return undefined
  const next = structuredClone(workload)
  next.metadata!.annotations = { [stoppedKey]: String(scale), ...next.metadata!.annotations }
  kind.setScale(next, 0)
  return next
}

/** Undefined if there is nothing to change. */
export function resumed(kind: WorkloadKind, workload: KubernetesObject): KubernetesObject | undefined {
  const scale = workload.metadata?.annotations?.[stoppedKey]
  if (scale === undefined) return undefined
  const next = structuredClone(workload)
  delete next.metadata!.annotations![stoppedKey]
  kind.setScale(next, /^\d{1,9}$/.test(scale) ? Number(scale) : 1)
  return next
}

/** A StatefulSet waits for a pod of a bad version forever, even after its template has been corrected. */
export function blocksUpdate(set: StatefulSet, pod: Pod): boolean {
  if (!isControlledBy(pod, set) || !isObserved(set) || isReady(pod) || isDeleting(pod)) return false
  // The pod would return with its old version.
  if (nextImagesOf(set)) return false
  const isOutdated = pod.metadata?.labels?.['controller-revision-hash'] !== set.status?.updateRevision
  return isOutdated && rollingReplicas(set) === replicated.scaleOf(set)
}
