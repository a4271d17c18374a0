/** What the site log stores about workloads. The records stay on disk across upgrades: add only optional fields. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { timestamp } from '../../../../../api/object/time.ts'
import type { Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isInFuture } from '../../../../control/controller/cronjob/history.ts'
import { isFinished } from '../../../../control/object/pod.ts'
import type { RecordChange, SiteRecord } from '../../../../framework/state/site-logs.ts'

/** Under `pods/NAMESPACE/NAME`: the only pod of this name that may run. */
export interface PodRecord {
  uid: string
  node: string
  /** Absent for a StatefulSet's pod. */
  job?: { name: string; uid: string; cronUid: string }
  /** Present while main lacks the pod or its result. */
  copy?: Pod
}

/** Under `jobs/NAMESPACE/NAME`: the Job that has its tick, until main has its result or the Job is deleted. */
export interface JobRecord {
  uid: string
  /** How many of its pods main has counted as finished, and have no record any more. */
  counted: number
  /** Present while main lacks the Job or its result. */
  copy?: Job
}

/** Under `ticks/NAMESPACE/NAME`: the scheduled times for which a CronJob has started a pod, in seconds since the epoch. */
export interface TicksRecord {
  uid: string
  /** Ascending. */
  ticks: number[]
}

const maxTicks = 100

/** Ticks in the future come from a clock that has been corrected since, and would block all others. */
const pastOf = (ticks: readonly number[], nowMs: number): readonly number[] =>
  isInFuture(timestamp((ticks.at(-1) ?? 0) * 1000), nowMs) ? pastOf(ticks.slice(0, -1), nowMs) : ticks

/** Whether the tick has run, or is too old to tell. */
export function isSpent(ticks: readonly number[], tick: number, nowMs: number): boolean {
  return ticks.includes(tick) || (pastOf(ticks, nowMs).length >= maxTicks && tick < ticks[0]!)
}

export function withTick(ticks: readonly number[], tick: number, nowMs: number): number[] {
  return [...pastOf(ticks, nowMs), tick].sort((a, b) => a - b).slice(-maxTicks)
}

/** A finished pod's record only carries its result. */
export const hasResult = ({ job, copy }: PodRecord): boolean => Boolean(job && copy && isFinished(copy))

export function copyOf<T extends KubernetesObject>(object: T): T {
  return { ...object, metadata: { ...object.metadata, managedFields: undefined, resourceVersion: undefined } }
}

export function subjectOf({ key }: SiteRecord): [namespace: string, name: string] {
  return key.split('/').slice(1) as [string, string]
}

export const removal = ({ key, version }: SiteRecord): RecordChange => ({ key, version, value: null })

export function amendment<Value>({ key, version, value }: SiteRecord<Value>, fields: Partial<Value>): RecordChange {
  return { key, version, value: { ...value, ...fields } }
}
