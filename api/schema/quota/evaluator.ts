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
  /** What an object uses depends on others. */
  looksAround?: boolean
  /** Whether a write may change what the object uses; others are let through unseen. */
  concerns(write: Write): boolean
  /** Whether an object uses something else than before though no write was charged: it ended, for one. */
  changesByItself?(before: ApiObject, object: ApiObject, nowMs: number): boolean
  /** Absent: they are in no scope, and a quota that has one does not count them. */
  isInScope?(scope: ScopedResourceSelectorRequirement, object: ApiObject): boolean
  /** What an object has to say where a quota has these limits, and does not; '' when it says all. */
  missing?(limits: readonly string[], object: ApiObject): string
}

/** Whether a label of this key, with one of these values or absent, would be selected. */
export function selects({ operator, values = [] }: ScopedResourceSelectorRequirement, present: string[]): boolean {
  if (operator === 'Exists') return present.length > 0
  if (operator === 'DoesNotExist') return present.length === 0
  if (operator === 'In') return present.some((value) => values.includes(value))
  return present.length === 0 || present.some((value) => !values.includes(value))
}
