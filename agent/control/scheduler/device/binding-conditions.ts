import { millisOf } from '../../../../api/object/time.ts'
import type { ResourceClaim } from '../../../../api/schema/generated/types/resource-v1.ts'
import { deviceKey } from '../../../../api/schema/resource-claims.ts'

/** How long a driver may take to attach a device, as in Kubernetes. */
const timeoutMs = 600_000

/**
 * Some devices must be attached by their driver before a pod is bound; the driver reports this by conditions in the
 * ResourceClaim.
 */
export function attachmentOf({ status = {} }: ResourceClaim, nowMs: number): 'done' | 'awaited' | 'failed' | 'timeout' {
  const { allocation, devices = [] } = status
  let isAwaited = false
  for (const result of allocation?.devices?.results ?? []) {
    const told = devices.find((one) => deviceKey(one) === deviceKey(result) && one.shareID === result.shareID)
    const holds = (type: string) => told?.conditions?.some((one) => one.type === type && one.status === 'True')
    if (result.bindingFailureConditions?.some(holds)) return 'failed'
    if (result.bindingConditions?.every(holds) === false) isAwaited = true
  }
  if (!isAwaited) return 'done'
  const since = allocation?.allocationTimestamp
  return since !== undefined && nowMs - millisOf(since) > timeoutMs ? 'timeout' : 'awaited'
}
