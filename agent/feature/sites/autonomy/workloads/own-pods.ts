/** Keeps the records in step with the pods of this node. Pure. */
import { jobs, pods } from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isDeleting } from '../../../../control/object/meta.ts'
import { isActive, isFinished, isReady } from '../../../../control/object/pod.ts'
import type { LocalPod } from '../../../../framework/state/pod-gates.ts'
import type { RecordChange, SiteRecord } from '../../../../framework/state/site-logs.ts'
import { claim } from './claim.ts'
import {
  type Facts,
  find,
  finishedCount,
  isBound,
  isOnMain,
  needsRecord,
  podRecordsOf,
  type Step,
  same,
} from './facts.ts'
import { amendment, copyOf, hasResult, type JobRecord, type PodRecord, removal, subjectOf } from './records.ts'
import { fits } from './room.ts'

export function* ownPodSteps(facts: Facts): Generator<Step> {
  const { local, records, granted } = facts
  if (!local) return
  for (const { uid, namespace, name, pod, isRunning } of local) {
    if (!isBound(facts, namespace)) continue
    const key = `pods/${namespace}/${name}`
    const held = records.get<PodRecord>(key)?.value
    const isRecorded = held?.uid === uid
    const isGated = pod !== undefined && needsRecord(facts, pod)
    const hasRival = isRunning && held !== undefined && (isGated || !pod)
    if (!isRecorded && (granted.has(uid) || hasRival))
      yield { id: `kill the replaced ${key} ${uid}`, type: 'kill', uid }
    else if (isGated && (isRunning ? !isRecorded : isActive(pod) && !granted.has(uid))) {
      const changes = claim(facts, pod, isRunning)
      if (typeof changes !== 'string') yield { id: `claim ${key} ${uid}`, type: 'record', changes, grants: uid }
    }
  }
  for (const record of records.list<PodRecord>('pods/')) {
    if (record.value.node !== facts.node || hasResult(record.value)) continue
    const step = report(
      facts,
      record,
      local.find(({ uid }) => uid === record.value.uid),
    )
    if (step) yield step
  }
}

function report(facts: Facts, record: SiteRecord<PodRecord>, local: LocalPod | undefined): Step | undefined {
  const { uid, job, copy } = record.value
  const [namespace, name] = subjectOf(record)
  const release = (changes: RecordChange[] | undefined, needsMain = false): Step | undefined =>
    changes && { needsMain, id: `release ${record.key}`, type: 'record', changes, revokes: uid }
  if (!local) return release(countedRemoval(facts, record))
  if (!copy && !isBound(facts, namespace)) return release([removal(record)], true)
  const { pod, isRunning } = local
  if (!find(facts.store, pods, namespace, name, uid)) {
    // On a branch, the worker removes nothing that it has not seen deleted.
    const isAbandoned = job
      ? facts.records.get<JobRecord>(`jobs/${namespace}/${job.name}`)?.value.uid !== job.uid
      : !copy && !isRunning
    if (isAbandoned || (copy && isDeleting(copy) && !pod))
      return { id: `kill the deleted ${record.key}`, type: 'kill', uid }
  }
  if (!pod) return undefined
  const update = [amendment(record, { copy: copyOf(pod) })]
  // As after a graceful shutdown, which the successor need not wait out.
  if (!job && isFinished(pod) && !isRunning) return release([removal(record)])
  if (job && isFinished(pod)) {
    if (isRunning || isDeleting(pod)) return undefined
    if (isFinished(same(facts.main, pods, pod) ?? {})) return release(countedRemoval(facts, record))
    return fits(facts, namespace, 'ordinal', update) ? release(update) : undefined
  }
  const isOutdated = copy && essenceOf(copy) !== essenceOf(pod) && fits(facts, namespace, 'ordinal', update)
  return isOutdated ? { id: `update ${record.key}`, type: 'record', changes: update } : undefined
}

/** What routing needs from a copy. */
const essenceOf = (pod: Pod): string => [isReady(pod) && pod.status?.podIP, isDeleting(pod)].join()

/** Removes a pod's record, and notes how many results of its Job a store must have from now on. */
export function countedRemoval(facts: Facts, record: SiteRecord<PodRecord>): RecordChange[] | undefined {
  const { records, main } = facts
  const [namespace] = subjectOf(record)
  const { name = '', uid } = record.value.job ?? {}
  const run = records.get<JobRecord>(`jobs/${namespace}/${name}`)
  if (!run || run.value.uid !== uid) return [removal(record)]
  const job = find(main, jobs, namespace, name, uid)
  // The Job is adopted or forgotten first, because nothing else would show that this pod has run.
  if (!job) return isOnMain(facts) ? undefined : [removal(record)]
  const others = podRecordsOf(facts, job).filter(
    (other) => other.key !== record.key && find(main, pods, ...subjectOf(other)),
  )
  return [removal(record), amendment(run, { counted: Math.max(run.value.counted, finishedCount(main, job, others)) })]
}
