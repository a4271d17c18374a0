import type { Informer } from '../../../../api/client/informer.ts'
import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import { jobs as jobsRef, pods as podsRef } from '../../../../api/schema/generated/resources.ts'
import type { Job } from '../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { adoptAndRelease } from '../../controller-runtime/adoption.ts'
import { BoundWorkloads } from '../../controller-runtime/bound-workloads.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import { OwnedPods } from '../../controller-runtime/owned-pods.ts'
import { isNamespaceTerminating, messageOf, slowStart, type Writer } from '../../controller-runtime/writer.ts'
import { claimObjects } from '../../object/controller-ref.ts'
import { isEquivalent } from '../../object/equal.ts'
import {
  controllerOf,
  hasFinalizer,
  isDeleting,
  keyFor,
  keyOf,
  nameOf,
  namespaceOf,
  uidOf,
  withoutFinalizer,
} from '../../object/meta.ts'
import { podFromTemplate } from '../../object/pod-template.ts'
import { labelPredicate } from '../../object/selector.ts'
import type { BackoffRecord } from './backoff.ts'
import { indexAnnotation } from './indexes.ts'
import { isJobFinished, type JobPlan, type NewPod, planJob } from './job.ts'
import { trackingFinalizer } from './pod-counter.ts'

/** Pods that wait to be counted, by their job's key. */
const trackedIndex = 'tracked'

function trackedBy(pod: Pod): string[] {
  const controller = controllerOf(pod)
  if (controller?.kind !== 'Job' || !hasFinalizer(pod, trackingFinalizer)) return []
  return [keyFor(namespaceOf(pod), controller.name)]
}

/** Before the key of a pod that has the finalizer and no job. */
const orphanPrefix = '//orphan/'
/** Kinds that adopt pods and know nothing of the finalizer. */
const otherOwners = new Set(['ReplicaSet', 'ReplicationController', 'StatefulSet', 'DaemonSet'])

/** Held for a job that no longer has it: it was orphaned, released, or adopted by a controller of another kind. */
function isOrphan(pod: Pod): boolean {
  const controller = controllerOf(pod)
  return hasFinalizer(pod, trackingFinalizer) && (!controller || otherOwners.has(controller.kind))
}

interface Scope {
  context: ControlContext
  jobs: Informer<Job>
  pods: OwnedPods
  bound: BoundWorkloads
  /** By key, so that the row of a Job that is deleted before its end is found. */
  rows: Map<string, { uid: string; row: BackoffRecord }>
}

/** Source: k8s.io/kubernetes/pkg/controller/job/job_controller.go. */
export function jobController(context: ControlContext): ControllerDefinition {
  const { informers } = context
  informers.indexed(podsRef, trackedIndex, trackedBy)
  const bound = new BoundWorkloads(context)
  const scope: Scope = { context, bound, jobs: informers.of(jobsRef), pods: new OwnedPods(informers), rows: new Map() }
  const keysOfPod = (pod: Pod) => {
    const controller = controllerOf(pod)
    const orphan = isOrphan(pod) ? [orphanPrefix + keyOf(pod)] : []
    if (controller) return controller.kind === 'Job' ? [keyFor(namespaceOf(pod), controller.name)] : orphan
    const all = scope.jobs.list(namespaceOf(pod))
    const matching = all.filter(({ spec }) => labelPredicate(spec?.selector)(pod.metadata?.labels))
    return [...orphan, ...matching.map(keyOf)]
  }
  return {
    name: 'job-controller',
    watches: [watch(jobsRef, (job: Job) => [keyOf(job)]), watch(podsRef, keysOfPod), ...bound.watches(jobsRef)],
    reconcile: (key, writer) => reconcile(scope, key, writer),
  }
}

async function reconcile(scope: Scope, key: string, writer: Writer): Promise<number | undefined> {
  const { context, rows } = scope
  if (key.startsWith(orphanPrefix)) {
    const pod = scope.pods.informer.get(key.slice(orphanPrefix.length))
    if (pod && isOrphan(pod)) await release(pod, writer)
    return undefined
  }
  const job = scope.jobs.get(key)
  if (!job || rows.get(key)?.uid !== uidOf(job)) rows.delete(key)
  await releaseOrphans(scope, key, job, writer)
  if (!job || !scope.bound.managesJob(job)) return undefined
  if (job.spec?.managedBy !== undefined && job.spec.managedBy !== 'kubernetes.io/job-controller') return undefined
  const found = claimObjects(job, labelPredicate(job.spec?.selector), scope.pods.claimable(job))
  if (await adoptAndRelease(context, writer, jobsRef, job, podsRef, found, trackingFinalizer)) return 1
  const plan = planJob(job, found.owned, rows.get(key)?.row, context.clock.nowMs())
  for (const pod of plan.withdraw) {
    await release(pod, writer)
    await writer.delete(podsRef, pod)
    writer.event(job, 'Normal', 'SuccessfulDelete', `Deleted pod: ${nameOf(pod)}`)
  }
  for (const pod of plan.remove) {
    await writer.delete(podsRef, pod)
    writer.event(job, 'Normal', 'SuccessfulDelete', `Deleted pod: ${nameOf(pod)}`)
  }
  const failure = await createPods(job, plan, writer)
  if (!isEquivalent(plan.status, job.status)) await writer.updateStatus(jobsRef, { ...job, status: plan.status })
  rows.set(key, { uid: uidOf(job), row: plan.row })
  // Only now: a pod that is let go before its uid stands in the status would never be counted.
  for (const pod of plan.release) await release(pod, writer)
  for (const { type, reason, message } of plan.events) writer.event(job, type, reason, message)
  if (isJobFinished({ ...job, status: plan.status })) rows.delete(key)
  if (failure !== undefined) throw failure
  return plan.checkAfterMs
}

/**
 * Pods that nobody will count: of a job that is gone, of an earlier one of the same name, or of one that is being
 * deleted and no longer selects them. It may wait for them to go.
 */
async function releaseOrphans({ pods }: Scope, key: string, job: Job | undefined, writer: Writer): Promise<void> {
  const matches = labelPredicate(job?.spec?.selector)
  for (const pod of pods.informer.byIndex(trackedIndex, key)) {
    const isLeft = job !== undefined && isDeleting(job) && !matches(pod.metadata?.labels)
    if (isLeft || controllerOf(pod)?.uid !== job?.metadata?.uid) await release(pod, writer)
  }
}

async function release(pod: Pod, writer: Writer): Promise<void> {
  if (!hasFinalizer(pod, trackingFinalizer)) return
  await writer.update(podsRef, withoutFinalizer(pod, trackingFinalizer)).catch(ignoreNotFound)
}

async function createPods(job: Job, plan: JobPlan, writer: Writer): Promise<unknown> {
  const { error, succeeded } = await slowStart(plan.create.length, async (i) => {
    const pod = await writer.create(podsRef, podOf(job, plan.create[i]!))
    writer.event(job, 'Normal', 'SuccessfulCreate', `Created pod: ${nameOf(pod)}`)
  })
  plan.status.active = (plan.status.active ?? 0) + succeeded
  if (error === undefined || isNamespaceTerminating(error)) return undefined
  writer.event(job, 'Warning', 'FailedCreate', `Error creating: ${messageOf(error)}`)
  return error
}

/** Of a name that the server makes: its end is cut when it is long, and not the index. */
const maxPrefixLength = 58

function podOf(job: Job, { index, annotations }: NewPod): Pod {
  const pod = podFromTemplate(job.spec!.template, jobsRef, job)
  const metadata = pod.metadata!
  metadata.finalizers = [...(metadata.finalizers ?? []), trackingFinalizer]
  if (index === undefined) return pod
  const end = `-${index}-`
  metadata.generateName = nameOf(job).slice(0, maxPrefixLength - end.length) + end
  metadata.annotations = { ...metadata.annotations, ...annotations, [indexAnnotation]: String(index) }
  metadata.labels = { ...metadata.labels, [indexAnnotation]: String(index) }
  const spec = pod.spec!
  const env = {
    name: 'JOB_COMPLETION_INDEX',
    valueFrom: { fieldRef: { fieldPath: `metadata.labels['${indexAnnotation}']` } },
  }
  spec.hostname = `${nameOf(job)}-${index}`
  for (const container of [...spec.containers, ...(spec.initContainers ?? [])]) {
    if (!container.env?.some(({ name }) => name === env.name)) container.env = [...(container.env ?? []), env]
  }
  return pod
}
