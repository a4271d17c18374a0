/** The input and the output of the decisions in this folder. */

import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { boundSiteOf } from '../../../../../api/object/site.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import { jobs, namespaces, pods } from '../../../../../api/schema/generated/resources.ts'
import type { Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { PodCounter } from '../../../../control/controller/job/pod-counter.ts'
import { type Fence, fencedPrecondition, fencePrefix } from '../../../../control/object/fencing.ts'
import { controllerOf, isControlledBy, nameOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import { isActive } from '../../../../control/object/pod.ts'
import { tickOf } from '../../../../control/object/tick.ts'
import type { LocalPod } from '../../../../framework/state/pod-gates.ts'
import type { OwnSiteLog, RecordChange, SiteRecord } from '../../../../framework/state/site-logs.ts'
import type { PodRecord, TicksRecord } from './records.ts'

export type View = Pick<ClusterView, 'get' | 'list'>

export interface Facts {
  node: string
  site: string
  nowMs: number
  records: OwnSiteLog['records']
  /** The store that this node follows. */
  store: View
  /** This node's copy of main. It is `store` unless the node is on a branch. */
  main: View
  /** Undefined while the worker cannot tell. */
  local: readonly LocalPod[] | undefined
  /** The uids of the pods that the gate lets pass. */
  granted: ReadonlySet<string>
  /** The uids of the recorded pods that `store` has had. If it lacks one now, the pod was deleted. */
  seen: ReadonlySet<string>
}

/** Replaces `before`, if the store still has exactly that. */
export interface Write {
  ref: ResourceRef
  before: KubernetesObject | undefined
  after: KubernetesObject | undefined
}

/** One atomic action. It is valid only if the facts were read after a barrier of the site log. */
export type Step = {
  /** Says what the step does, and identifies it. */
  id: string
  /** It concludes something from what main lacks, so main must be read after the records. */
  needsMain?: boolean
} & (
  | { type: 'record'; changes: RecordChange[]; grants?: string; revokes?: string }
  | { type: 'write'; writes: Write[] }
  | { type: 'delete'; pod: Pod }
  | { type: 'kill'; uid: string }
)

export const isOnMain = ({ store, main }: Facts): boolean => store === main

export function find<T extends KubernetesObject>(
  view: View,
  ref: ResourceRef<T>,
  namespace: string,
  name: string,
  uid?: string,
): T | undefined {
  const object = view.get(ref, namespace, name)?.object
  return uid === undefined || object?.metadata.uid === uid ? (object as T | undefined) : undefined
}

/** The view's version of the object with this uid. */
export function same<T extends KubernetesObject>(view: View, ref: ResourceRef<T>, object: T): T | undefined {
  return find(view, ref, namespaceOf(object), nameOf(object), uidOf(object))
}

export function ownerIn<T extends KubernetesObject>(
  view: View,
  ref: ResourceRef<T>,
  object: KubernetesObject,
): T | undefined {
  const owner = controllerOf(object)
  return owner && find(view, ref, namespaceOf(object), owner.name, owner.uid)
}

export function isBound({ store, site }: Pick<Facts, 'store' | 'site'>, namespace: string): boolean {
  return boundSiteOf(find(store, namespaces, '', namespace)) === site
}

export function boundNamespaces({ store, site }: Facts): string[] {
  return store
    .list(namespaces)
    .filter((namespace) => boundSiteOf(namespace) === site)
    .map(nameOf)
}

export function isOfJob(pod: Pod): boolean {
  const owner = controllerOf(pod)
  return owner?.kind === 'Job' && owner.apiVersion === 'batch/v1'
}

/** Whether the pod may start only with a record. A Job that is gone may have been a tick's duplicate. */
export function needsRecord(facts: Pick<Facts, 'store' | 'site'>, pod: Pod): boolean {
  if (!isBound(facts, namespaceOf(pod))) return false
  const owner = controllerOf(pod)
  if (!isOfJob(pod)) return owner?.kind === 'StatefulSet' && owner.apiVersion === 'apps/v1'
  const job = ownerIn(facts.store, jobs, pod)
  return !job || tickOf(job) !== undefined
}

export function podsOf(view: View, job: Job): Pod[] {
  return (view.list(pods, namespaceOf(job)) as Pod[]).filter((pod) => isControlledBy(pod, job))
}

export function podRecordsOf({ records }: Facts, job: Job): SiteRecord<PodRecord>[] {
  return records.list<PodRecord>(`pods/${namespaceOf(job)}/`).filter(({ value }) => value.job?.uid === uidOf(job))
}

/** How many finished pods the view has counted for the Job, without those that have these records. */
export function finishedCount(view: View, job: Job, recorded: readonly SiteRecord<PodRecord>[]): number {
  const all = podsOf(view, job)
  const { succeeded, failed } = new PodCounter(job, all)
  const hasEnded = ({ value }: SiteRecord<PodRecord>) => !all.some((pod) => uidOf(pod) === value.uid && isActive(pod))
  return Math.max(0, succeeded + failed - recorded.filter(hasEnded).length)
}

/** The ticks of the Job's CronJob. Those of an earlier CronJob of the same name do not count. */
export function ticksOf({ records }: Facts, job: Job): SiteRecord<TicksRecord> {
  const { name, uid } = controllerOf(job)!
  const key = `ticks/${namespaceOf(job)}/${name}`
  const record = records.get<TicksRecord>(key)
  return record?.value.uid === uid ? record : { key, version: record?.version ?? 0, value: { uid, ticks: [] } }
}

export function fenceOf({ records }: Facts, node: string): RecordChange | undefined {
  return fencedPrecondition(records.list<Fence>(fencePrefix), node)
}
