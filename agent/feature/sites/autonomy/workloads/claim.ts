/** Whether a pod may start on this node, and what the site log must record first. Pure. */
import { cronjobs, jobs, pods } from '../../../../../api/schema/generated/resources.ts'
import type { Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isJobFinished, planJob } from '../../../../control/controller/job/job.ts'
import { type Fence, fencePrefix } from '../../../../control/object/fencing.ts'
import { controllerOf, isDeleting, keyOf, nameOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import { isFinished } from '../../../../control/object/pod.ts'
import { tickOf } from '../../../../control/object/tick.ts'
import type { RecordChange } from '../../../../framework/state/site-logs.ts'
import { hasOnlyPromotedMirrors } from '../../fencing/index.ts'
import {
  type Facts,
  fenceOf,
  find,
  finishedCount,
  isOfJob,
  ownerIn,
  podRecordsOf,
  podsOf,
  same,
  ticksOf,
} from './facts.ts'
import {
  amendment,
  copyOf,
  hasResult,
  isSpent,
  type JobRecord,
  type PodRecord,
  subjectOf,
  withTick,
} from './records.ts'
import { fits, roomBytes } from './room.ts'

/** The changes to commit, or why the pod must wait. A pod that ran before it needed a record `isRunning`. */
export function claim(facts: Facts, pod: Pod, isRunning: boolean): RecordChange[] | string {
  const { records, node, store } = facts
  const key = `pods/${keyOf(pod)}`
  const held = records.get<PodRecord>(key)
  if (records.get(fencePrefix + node)) return 'this node was isolated, and has not rejoined its site yet'
  if (!same(store, pods, pod) || (held && hasResult(held.value))) return 'this pod has finished or was replaced'
  const changes: RecordChange[] = [{ key: fencePrefix + node, version: 0 }]
  if (held && held.value.uid !== uidOf(pod)) {
    const fence = fenceOf(facts, held.value.node) ?? endedLeaseOf(facts, held.value.node, pod)
    if (!fence)
      return `an earlier pod of this name may still run on node ${held.value.node}: waiting until it stops, or the site has made sure that it cannot run there`
    changes.push(fence)
  }
  const value: PodRecord = { uid: uidOf(pod), node, copy: same(facts.main, pods, pod) ? undefined : copyOf(pod) }
  if (isOfJob(pod)) {
    const job = ownerIn(store, jobs, pod)
    if (!job || isDeleting(job) || isJobFinished(job)) return 'its Job has finished or was deleted'
    const ofTick = overlapOf(facts, job) ?? (isRunning ? undefined : obstacleOf(facts, job)) ?? claimTick(facts, job)
    if (typeof ofTick === 'string') return ofTick
    changes.push(...ofTick)
    value.job = { name: nameOf(job), uid: uidOf(job), cronUid: controllerOf(job)!.uid }
  }
  changes.push({ key, version: held?.version ?? 0, value })
  const purpose = value.job ? 'job' : 'ordinal'
  if (held?.value.uid === value.uid || fits(facts, namespaceOf(pod), purpose, changes)) return changes
  return `this namespace would exceed its ${roomBytes(facts, purpose)} bytes of the site log: waiting until other pods end or the site is connected`
}

/** The first stage of a fence is enough for a pod whose predecessor cannot write even if its guard hangs. */
function endedLeaseOf({ records, store }: Facts, node: string, pod: Pod): RecordChange | undefined {
  const fence = records.get<Fence>(fencePrefix + node)
  const isEnough = fence?.value.leaseEnded && hasOnlyPromotedMirrors(pod, node, store, records)
  return isEnough ? { key: fence.key, version: fence.version } : undefined
}

/** Each claim writes the CronJob's ticks, so that of two concurrent claims the second sees the first. */
function claimTick(facts: Facts, job: Job): RecordChange[] | string {
  const key = `jobs/${keyOf(job)}`
  const [run, ticks, tick] = [facts.records.get<JobRecord>(key), ticksOf(facts, job), tickOf(job)!]
  if (run?.value.uid === uidOf(job)) return [{ key, version: run.version }, ticks]
  if (run || isSpent(ticks.value.ticks, tick, facts.nowMs)) return 'a Job has already run for this scheduled time'
  const copy = same(facts.main, jobs, job) ? undefined : copyOf(job)
  return [
    { key, version: 0, value: { uid: uidOf(job), counted: 0, copy } satisfies JobRecord },
    amendment(ticks, { ticks: withTick(ticks.value.ticks, tick, facts.nowMs) }),
  ]
}

/** It also applies to a running pod, which may be only the sandbox of a pod that fencing has killed. */
function overlapOf(facts: Facts, job: Job): string | undefined {
  const { store, records } = facts
  const cron = ownerIn(store, cronjobs, job)
  const rival = records
    .list<PodRecord>(`pods/${namespaceOf(job)}/`)
    .find(
      ({ value }) => value.job?.cronUid === controllerOf(job)!.uid && value.job.uid !== uidOf(job) && !hasResult(value),
    )
  if (rival && cron?.spec?.concurrencyPolicy === 'Forbid')
    return `Job ${rival.value.job!.name} may still run on node ${rival.value.node}, and the concurrency policy is Forbid`
  return undefined
}

function obstacleOf(facts: Facts, job: Job): string | undefined {
  if (isBehind(facts, job)) return 'its Job has run other pods, whose state has not reached this node yet'
  // A controller may have created the pod before it knew of those others.
  const { withdraw, remove } = planJob(job, podsOf(facts.store, job), undefined, facts.nowMs)
  return withdraw.length + remove.length > 0 ? `Job ${nameOf(job)} has more pods than it needs` : undefined
}

/** Whether the site log and the store disagree about the Job's progress. */
function isBehind(facts: Facts, job: Job): boolean {
  const run = facts.records.get<JobRecord>(`jobs/${keyOf(job)}`)?.value
  if (run?.uid !== uidOf(job)) return false
  if (run.copy && isJobFinished(run.copy)) return true
  const recorded = podRecordsOf(facts, job)
  if (finishedCount(facts.store, job, recorded) < run.counted) return true
  return recorded.some((record) => {
    const pod = find(facts.store, pods, ...subjectOf(record), record.value.uid)
    return !pod || hasResult(record.value) !== isFinished(pod)
  })
}
