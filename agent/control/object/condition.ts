import { shortened } from '../../../api/object/short-text.ts'
import { timestamp } from '../../../api/object/time.ts'

interface Condition {
  type: string
  status: string
  message?: string
  lastTransitionTime?: string
}

/** Replaces the condition of the same type. The transition time is kept while the status is unchanged. */
export function putCondition<T extends Condition>(
  conditions: readonly T[] | undefined = [],
  condition: Omit<T, 'lastTransitionTime'>,
  nowMs: number,
): T[] {
  const before = conditions.find(({ type }) => type === condition.type)
  const lastTransitionTime = before?.status === condition.status ? before.lastTransitionTime : timestamp(nowMs)
  const next = { lastTransitionTime, ...condition } as T
  if (next.message) next.message = shortened(next.message, 4096)
  return before ? conditions.map((one) => (one === before ? next : one)) : [...conditions, next]
}
