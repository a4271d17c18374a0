/** What a node remembers of a pod, so that its logs can be found after the pod has gone. Pure. */
import type { Namespace, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { field, type ObjectOf } from '../../framework/request-schema.ts'

/** The format of `pod.json`. Fields are only added. */
const fields = {
  namespace: field.string,
  /** Searches select by this field, so a later namespace of the same name finds nothing. */
  namespaceUid: field.string,
  name: field.string,
  /** The pod's controllers as `KIND/NAME`, with the kind in lower case. */
  workloads: field.array(field.string),
}

export type PodRecord = ObjectOf<typeof fields>

export const podRecordField = field.object(fields)

/** Throws if the text is damaged. */
export const parsePodRecord = (text: string): PodRecord => podRecordField(JSON.parse(text), '')

/** Undefined if the pod belongs to an earlier namespace of that name, which a node that was away may still be running. */
export function podRecordOf(pod: Pod, namespace: Namespace, nowMs: number): PodRecord | undefined {
  const { name, uid, creationTimestamp } = namespace.metadata!
  const createdMs = Date.parse(creationTimestamp ?? '')
  // A creation in the future only shows that the cluster's time was corrected.
  const isNewerThanPod = createdMs > Date.parse(pod.metadata!.creationTimestamp ?? '') && createdMs <= nowMs
  if (isNewerThanPod) return undefined
  return { namespace: name!, namespaceUid: uid!, name: pod.metadata!.name!, workloads: workloadsOf(pod) }
}

/** Kinds and names are at most this long, except in an owner reference that someone made up. */
const maxWorkloadLength = 320

/** A node cannot read ReplicaSets and Jobs, so their owners are derived from their names. */
function workloadsOf({ metadata }: Pod): string[] {
  const owner = metadata!.ownerReferences?.find(({ controller }) => controller)
  if (!owner) return []
  const { kind = '', name = '' } = owner
  const workloads = [`${kind.toLowerCase()}/${name}`]
  const hashSuffix = `-${metadata!.labels?.['pod-template-hash']}`
  if (kind === 'ReplicaSet' && name.endsWith(hashSuffix))
    workloads.push(`deployment/${name.slice(0, -hashSuffix.length)}`)
  const cronJob = kind === 'Job' ? /^(.+)-\d{8,}$/.exec(name)?.[1] : undefined
  if (cronJob) workloads.push(`cronjob/${cronJob}`)
  return workloads.filter(({ length }) => length <= maxWorkloadLength)
}
