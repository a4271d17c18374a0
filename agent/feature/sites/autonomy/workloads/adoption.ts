/** Writes the site log's copies of pods and Jobs into the store that this node follows. Pure. */

import { millisOf, timestamp } from '../../../../../api/object/time.ts'
import { cronjobs, jobs, nodes, pods, statefulsets } from '../../../../../api/schema/generated/resources.ts'
import type { CronJob, Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import { referenceTo } from '../../../../control/controller/cronjob/cronjob.ts'
import { endOf } from '../../../../control/controller/cronjob/history.ts'
import { trackingFinalizer } from '../../../../control/controller/job/pod-counter.ts'
import { isDeadOrFenced } from '../../../../control/object/failed-over.ts'
import {
  isDeleting,
  nameOf,
  uidOf,
  withFinalizer,
  withMetadata,
  withoutFinalizer,
} from '../../../../control/object/meta.ts'
import { isFinished, phaseOf } from '../../../../control/object/pod.ts'
import { tickOf } from '../../../../control/object/tick.ts'
import type { SiteRecord } from '../../../../framework/state/site-logs.ts'
import { type Facts, fenceOf, find, ownerIn, podRecordsOf, podsOf, type Step, type Write } from './facts.ts'
import { hasResult, type JobRecord, type PodRecord, subjectOf } from './records.ts'

/** On a CronJob: the uids of the recorded Jobs that this store has adopted. It keeps a deleted Job from coming back. */
const adoptedAnnotation = 'skein.local/adopted-jobs'

export function hasAdopted(cron: CronJob, uid: string): boolean {
  return cron.metadata?.annotations?.[adoptedAnnotation]?.split(',').includes(uid) === true
}

export function* adoptionSteps(facts: Facts): Generator<Step> {
  for (const record of facts.records.list<PodRecord>('pods/')) {
    const { copy, job } = record.value
    const writes = copy && !job && ownerIn(facts.store, statefulsets, copy) ? podWrites(facts, record) : []
    if (writes.length > 0) yield { id: `adopt ${record.key}`, type: 'write', writes }
  }
  for (const record of facts.records.list<JobRecord>('jobs/')) {
    const writes = jobWrites(facts, record)
    if (writes.length > 0) yield { id: `adopt ${record.key}`, type: 'write', writes }
  }
}

function podWrites(facts: Facts, record: SiteRecord<PodRecord>, job?: Job): Write[] {
  const { uid, node, copy } = record.value
  const before = find(facts.store, pods, ...subjectOf(record))
  if (!copy || isDeleting(copy)) return []
  if (before && uidOf(before) === uid) {
    const lacksResult = hasResult(record.value) && !isFinished(before)
    return lacksResult ? [{ ref: pods, before, after: { ...before, status: copy.status } as typeof copy }] : []
  }
  if (facts.seen.has(uid)) return []
  // Its node may still release it and start the other pod, which a late write would then replace.
  if (before && !job && node !== facts.node && phaseOf(copy) === 'Pending') return []
  // A failover has deleted the pod, or would delete it again.
  const isDead = fenceOf(facts, node) || (node !== facts.node && isDeadOrFenced(find(facts.store, nodes, '', node)))
  if (isDead && !hasResult(record.value)) return []
  // The finalizer makes this store's Job controller count the pod.
  const after = job && !endOf(job) ? withFinalizer(copy, trackingFinalizer) : withoutFinalizer(copy, trackingFinalizer)
  return [{ ref: pods, before, after }]
}

/** A Job arrives together with its pods, or its controller would create them again. */
function jobWrites(facts: Facts, record: SiteRecord<JobRecord>): Write[] {
  const { store } = facts
  const { uid, copy } = record.value
  const before = find(store, jobs, ...subjectOf(record))
  const writes: Write[] = []
  let job: Job
  if (before && uidOf(before) === uid) {
    job = copy && endOf(copy) && !endOf(before) ? { ...before, status: copy.status } : before
  } else {
    const cron = copy && ownerIn(store, cronjobs, copy)
    if (!copy || !cron || hasAdopted(cron, uid)) return []
    job = copy
    writes.push({ ref: cronjobs, before: cron, after: withRun(facts, cron, job) })
  }
  const recorded = podRecordsOf(facts, job)
  writes.push(...recorded.flatMap((pod) => podWrites(facts, pod, job)))
  if (isDeleting(job) || (job === before && writes.length === 0)) return []
  // Otherwise the controller might keep a pod that has not started, and delete the running pod as surplus.
  const unstarted = podsOf(store, job).filter(
    (pod) => phaseOf(pod) === 'Pending' && !recorded.some(({ value }) => value.uid === uidOf(pod)),
  )
  return [
    ...writes,
    ...unstarted.map((pod) => ({ ref: pods, before: pod, after: undefined })),
    { ref: jobs, before, after: job },
  ]
}

function withRun({ records }: Facts, cron: CronJob, job: Job): CronJob {
  const earlier = records
    .list<JobRecord>('jobs/')
    .map(({ value }) => value.uid)
    .filter((uid) => hasAdopted(cron, uid))
  const annotations = { ...cron.metadata?.annotations, [adoptedAnnotation]: [...earlier, uidOf(job)].join() }
  const others = cron.status?.active?.filter(({ name }) => name !== nameOf(job)) ?? []
  const active = endOf(job) ? others : [...others, referenceTo(job)]
  const lastScheduleTime = timestamp(Math.max(tickOf(job)! * 1000, millisOf(cron.status?.lastScheduleTime) || 0))
  return {
    ...withMetadata(cron, { annotations }),
    status: { ...cron.status, lastScheduleTime, active: active.length > 0 ? active : undefined },
  }
}
