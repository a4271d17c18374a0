/** Merges what happened to one workload's pods on a branch. Pure. */
import type { ApiObject } from '../../../../../api/object/object.ts'
import { timestamp } from '../../../../../api/object/time.ts'
import { objectKey, parseKey } from '../../../../../api/resource/cache/key.ts'
import { namespaces, nodes, replicasets } from '../../../../../api/schema/generated/resources.ts'
import type { Deployment, ReplicaSet } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import { findNewReplicaSet } from '../../../../control/controller/deployment/replica-sets.ts'
import { withPodCondition } from '../../../../control/object/pod.ts'
import { living } from '../../../data/history/index.ts'
import type { PodRecord } from '../record/record.ts'
import type { Placed } from './marks.ts'
import { type MainState, ReplicaSets, type Writes } from './replica-sets.ts'

export interface PodMerge {
  main: MainState
  subject: string
  /** The subject as it will be on main. */
  owner: ApiObject | undefined
  records: readonly Placed[]
  /** From this record on, pods may stem from a forbidden change. They can only join ReplicaSets that main runs anyway. */
  forbiddenFrom: Revision
  isSilent(nodeName: string): boolean
  nowMs: number
}

export function mergePods(merge: PodMerge): Writes {
  const { main, subject, owner, forbiddenFrom, nowMs } = merge
  const namespace = living(main.get(objectKey(namespaces, '', parseKey(subject)!.namespace)))
  const sets = new ReplicaSets(main, subject, living(owner), nowMs)
  const writes: Writes = new Map()
  const podRecords = merge.records.filter((record) => record.type !== 'change')
  for (const [uid, records] of Map.groupBy(podRecords, (record) => record.uid)) {
    const { key } = records[0]!
    const present = writes.has(key) ? writes.get(key) : main.get(key)
    if (present) {
      const pod = present.metadata.uid === uid ? afterDeletions(present, records, merge) : present
      if (pod === present) continue
      writes.set(key, pod)
      sets.count(present, pod)
      continue
    }
    const binding = records.find((record) => record.type === 'binding')
    if (!binding || binding.namespaceUid !== namespace?.metadata.uid) continue
    if (!main.get(objectKey(nodes, '', nodeOf(binding.pod)))) continue
    if (!hasKnownOrigin(binding.replicaSet, merge)) continue
    const pod = afterDeletions(withLastStatus(binding.pod, records), records, merge)
    const adopted = pod && sets.adopt(pod, binding.replicaSet, binding.revision >= forbiddenFrom)
    if (adopted) writes.set(key, adopted)
  }
  return new Map([...writes, ...sets.writes()])
}

/**
 * Whether main has the ReplicaSet or its template, or these records introduce the template. Otherwise it may stem from a change
 * that an earlier merge has forbidden, as when the halves of a split site merge one after the other.
 */
function hasKnownOrigin(set: ApiObject, { main, owner, records }: PodMerge): boolean {
  const hasTemplate = (object: ApiObject | undefined) =>
    object !== undefined && findNewReplicaSet(object as Deployment, [set as ReplicaSet]) !== undefined
  if (hasTemplate(owner) || main.get(objectKey(replicasets, set.metadata.namespace!, set.metadata.name!))) return true
  return records.some((record) => record.type === 'change' && hasTemplate(record.after) && !hasTemplate(record.before))
}

const nodeOf = (pod: ApiObject): string => (pod as Pod).spec!.nodeName!

function withLastStatus(bound: ApiObject, records: readonly PodRecord[]): ApiObject {
  let pod = bound as Pod
  for (const record of records) {
    if (record.type !== 'status') continue
    if (record.status) pod = { ...pod, status: record.status }
    else if (record.ready) pod = withPodCondition(pod, record.ready)
  }
  return pod as ApiObject
}

/** The same pod if no deletion counts, a terminating copy, or undefined if it is gone. */
function afterDeletions(
  pod: ApiObject,
  records: readonly Placed<PodRecord>[],
  { isSilent }: PodMerge,
): ApiObject | undefined {
  const deletions = records
    .filter((record) => record.type === 'deletion')
    .filter(({ isEviction }) => !isEviction || isSilent(nodeOf(pod)))
  const isRemoved = deletions.some(({ gracePeriodSeconds }) => gracePeriodSeconds === undefined)
  if (isRemoved && !pod.metadata.finalizers?.length) return undefined
  const last = deletions.at(-1)
  if (!last || !living(pod)) return pod
  const { timeMs, gracePeriodSeconds: deletionGracePeriodSeconds = 0 } = last
  const deletionTimestamp = timestamp(timeMs + deletionGracePeriodSeconds * 1000)
  const marked = last.disruption ? (withPodCondition(pod as Pod, last.disruption) as ApiObject) : pod
  return { ...marked, metadata: { ...pod.metadata, deletionTimestamp, deletionGracePeriodSeconds } }
}
