import { timestamp } from '../../../api/object/time.ts'
import type { NodeCondition } from '../../../api/schema/generated/types/core-v1.ts'
import { failureText, type HealthFailure } from '../../framework/health.ts'

/** Not `NetworkUnavailable` or `Ready`: those taint the Node, and a failing probe must not move pods. */
const type = 'HealthCheckFailing'
/** Every node gets the condition, so its size is bounded. */
const maxListed = 5

/** The Node condition that is True while a health check fails. Its reason is the first check, as in `PodToService`. Pure. */
export function healthCondition(
  known: readonly NodeCondition[],
  failures: readonly HealthFailure[],
  nowMs: number,
): NodeCondition {
  const [first] = failures
  const status = first === undefined ? 'False' : 'True'
  const reason = first?.check.replace(/(?:^|-)(.)/g, (_, letter: string) => letter.toUpperCase()) ?? 'NoCheckFails'
  const texts = failures.slice(0, maxListed).map(failureText)
  if (failures.length > maxListed) texts.push(`${failures.length - maxListed} more: see skein status on this node`)
  const message = first === undefined ? 'no health check fails' : texts.join('\n')
  const now = timestamp(nowMs)
  const before = known.find((condition) => condition.type === type)
  const lastTransitionTime = before?.status === status ? (before.lastTransitionTime ?? now) : now
  return { type, status, reason, message, lastHeartbeatTime: now, lastTransitionTime }
}
