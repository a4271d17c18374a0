import type { ApiObject } from '../../object/object.ts'
import type { Pod, ScopedResourceSelectorRequirement } from '../generated/types/core-v1.ts'
import type { DeviceClass } from '../generated/types/resource-v1.ts'
import type { Amounts } from './amounts.ts'

/** What a request does to an object. */
export interface Write {
  subresource: string
  object: ApiObject
  /** Undefined when it is created. */
  current: ApiObject | undefined
}

export interface EvaluatorContext {
  deviceClass(name: string): DeviceClass | undefined
  pod(namespace: string, name: string): Pod | undefined
}

/** How objects of one kind count towards the limits of a quota. Source: k8s.io/apiserver/pkg/quota/v1, Evaluator. */
export interface Evaluator {
  /** Whether they count towards a limit of this name. */
  tracks(limit: string): boolean
  usageOf(object: ApiObject, nowMs: number, around?: EvaluatorContext): Amounts
  /** Each object counts as one, whatever it contains. */
  onlyCounts?: boolean
  /** Whether an object's usage depends on other objects. */
  dependsOnOthers?: boolean
  /** Whether a write can change the object's usage. Other writes are not checked. */
  handles(write: Write): boolean
  /** Whether the object's usage changed without a charged write, for example because a pod terminated. */
  changesWithoutWrite?(before: ApiObject, object: ApiObject, nowMs: number): boolean
  /** Absent: they are in no scope, and a quota that has one does not count them. */
  isInScope?(scope: ScopedResourceSelectorRequirement, object: ApiObject): boolean
  /** The values that a quota with these limits requires and the object lacks. Empty if none are missing. */
  missing?(limits: readonly string[], object: ApiObject): string
}

/** Whether a label of this key, with one of these values or absent, would be selected. */
export function selects({ operator, values = [] }: ScopedResourceSelectorRequirement, present: string[]): boolean {
  if (operator === 'Exists') return present.length > 0
  if (operator === 'DoesNotExist') return present.length === 0
  if (operator === 'In') return present.some((value) => values.includes(value))
  return present.length === 0 || present.some((value) => !values.includes(value))
}
