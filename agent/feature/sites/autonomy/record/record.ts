/** The records in a branch's journals. They stay on disk across upgrades: add only optional fields, or raise the version. */
import { parseExactJson } from '../../../../../api/object/long-number.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { Trailers } from '../../../../../api/object/trailers.ts'
import type { UserInfo } from '../../../../../api/object/user.ts'
import type { PodCondition, PodStatus } from '../../../../../api/schema/generated/types/core-v1.ts'

interface RecordHead {
  /** The key of the object with which the record is merged. For a pod it is its Deployment, or else its ReplicaSet. */
  subject: string
  namespaceUid: string
}

/** A client created or changed a Deployment, ConfigMap or Secret, or restarted a StatefulSet. */
export interface ChangeRecord extends RecordHead {
  type: 'change'
  before?: ApiObject
  after: ApiObject
  user: UserInfo
  subresource: string
  trailers: Trailers
}

interface PodHead extends RecordHead {
  key: string
  uid: string
}

export interface BindingRecord extends PodHead {
  type: 'binding'
  pod: ApiObject
  replicaSet: ApiObject
}

/** A pod's phase, address or readiness changed. It has the whole status, or only the Ready condition. */
export interface StatusRecord extends PodHead {
  type: 'status'
  status?: PodStatus
  ready?: PodCondition
}

export interface DeletionRecord extends PodHead {
  type: 'deletion'
  /** Absent if the pod was removed. */
  gracePeriodSeconds?: number
  /** A controller deleted the pod while its node was silent, so the pod may still be running. */
  isEviction: boolean
  /** The pod's own node removed it. */
  isConfirmed: boolean
  /** Its DisruptionTarget condition, which tells controllers not to wait for a dead node's pod. */
  disruption?: PodCondition
}

export type PodRecord = BindingRecord | StatusRecord | DeletionRecord
export type BranchRecord = ChangeRecord | PodRecord

const version = 1

export function encodeRecord(record: BranchRecord): Uint8Array {
  return Buffer.from(JSON.stringify({ version, ...record }))
}

/** Throws for a record of a later release, because skipping it would lose an acknowledged write. */
export function decodeRecord(data: Uint8Array): BranchRecord {
  const record = parseExactJson(new TextDecoder().decode(data)) as BranchRecord & { version: number }
  // An earlier release stored the restart of a StatefulSet with a type of its own.
  if (record.version === version)
    return (record.type as string) === 'restart' ? { ...(record as ChangeRecord), type: 'change' } : record
  throw new Error(
    `a journal has a record of version ${record.version}, which this release cannot read: upgrade this node`,
  )
}
