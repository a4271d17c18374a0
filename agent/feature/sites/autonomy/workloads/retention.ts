/** Records the results of Jobs, and removes the records and copies that are no longer needed. Pure. */

import { siteOf } from '../../../../../api/object/site.ts'
import { cronjobs, jobs, nodes, pods, statefulsets } from '../../../../../api/schema/generated/resources.ts'
import { isJobFinished } from '../../../../control/controller/job/job.ts'
import { readiness } from '../../../../control/controller/node/lifecycle.ts'
import { isDeleting } from '../../../../control/object/meta.ts'
import { isFinished } from '../../../../control/object/pod.ts'
import type { RecordChange, SiteRecord } from '../../../../framework/state/site-logs.ts'
import { hasAdopted } from './adoption.ts'
import { type Facts, fenceOf, find, finishedCount, isBound, isOnMain, ownerIn, type Step } from './facts.ts'
import { countedRemoval } from './own-pods.ts'
import {
  amendment,
  copyOf,
  hasResult,
  type JobRecord,
  type PodRecord,
  removal,
  subjectOf,
  type TicksRecord,
} from './records.ts'
import { fits } from './room.ts'

const step = (verb: string, changes: RecordChange[], needsMain = false): Step[] => [
  { id: `${verb} ${changes[0]!.key}`, type: 'record', changes, needsMain },
]

export function* retentionSteps(facts: Facts): Generator<Step> {
  const { records, store } = facts
  for (const record of records.list<PodRecord>('pods/')) yield* ofPod(facts, record)
  // The oldest first, in case the history does not fit.
  for (const record of records.list<JobRecord>('jobs/').sort((a, b) => a.version - b.version))
    yield* ofJob(facts, record)
  for (const record of records.list<TicksRecord>('ticks/')) {
    const [namespace, name] = subjectOf(record)
    if (!isBound(facts, namespace) || !find(store, cronjobs, namespace, name))
      yield* step('forget', [removal(record)], true)
  }
}

function ofPod(facts: Facts, record: SiteRecord<PodRecord>): Step[] {
  const { uid, node, job, copy } = record.value
  const [namespace, name] = subjectOf(record)
  const pod = find(facts.store, pods, namespace, name, uid)
  const hasArrived = isOnMain(facts) && (pod !== undefined || facts.seen.has(uid))
  const run = job && facts.records.get<JobRecord>(`jobs/${namespace}/${job.name}`)?.value
  const hasOwner = job ? run?.uid === job.uid : copy && ownerIn(facts.store, statefulsets, copy)
  if (hasResult(record.value)) {
    const isNeeded = hasOwner && !(hasArrived && (!pod || isFinished(pod)))
    const changes = !isNeeded && countedRemoval(facts, record)
    return changes ? step('forget', changes) : []
  }
  // An ordinal's record stays until its successor takes it, so that a server that returns first just continues.
  const fence = fenceOf(facts, node)
  if (fence && (job || !find(facts.store, pods, namespace, name))) return step('forget', [removal(record), fence], !job)
  if (!pod && isGivenUp(facts, node)) return step('forget', [removal(record)], true)
  if (copy && (hasArrived || !hasOwner))
    return step('drop the copy of', [amendment(record, { copy: undefined })], !hasArrived)
  return []
}

/** An administrator has removed the node from the site, or declared that it is off. */
function isGivenUp({ store, site }: Facts, name: string): boolean {
  const node = find(store, nodes, '', name)
  if (!node || siteOf(node) !== site) return true
  return (
    readiness(node) !== 'True' &&
    node.spec?.taints?.some(({ key }) => key === 'node.kubernetes.io/out-of-service') === true
  )
}

function ofJob(facts: Facts, record: SiteRecord<JobRecord>): Step[] {
  const { uid, copy } = record.value
  const [namespace, name] = subjectOf(record)
  const job = find(facts.store, jobs, namespace, name, uid)
  const forget = [removal(record)]
  const cron = copy && ownerIn(facts.store, cronjobs, copy)
  if (job ? isDeleting(job) : cron && hasAdopted(cron, uid)) return step('forget', forget)
  if (!job) return cron ? [] : step('forget', forget, true)
  if (isJobFinished(job)) {
    const result = [amendment(record, { copy: copyOf(job) })]
    if (isOnMain(facts)) return step('forget', forget)
    if (copy && isJobFinished(copy)) return fits(facts, namespace, 'history') ? [] : step('forget', forget)
    return fits(facts, namespace, 'ordinal', result) ? step('finish', result) : step('forget', forget)
  }
  // Main has lost results, as by a restore. The Job must not repeat that work, so it is deleted.
  if (finishedCount(facts.store, job, []) < record.value.counted) return step('forget', forget, true)
  return isOnMain(facts) && copy && !isJobFinished(copy)
    ? step('drop the copy of', [amendment(record, { copy: undefined })])
    : []
}
