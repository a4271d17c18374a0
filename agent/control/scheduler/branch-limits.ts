/** What the scheduler must not do on a branch, whose merge carries no PVC and no ResourceClaim. */
import type { Decision } from './decision.ts'
import { waitingClaims } from './filter/volume.ts'
import type { Snapshot } from './framework/snapshot.ts'
import type { PodInfo } from './model/node-info.ts'
import type { Preemption } from './preemption.ts'

export const noPreemption: Preemption = {
  kind: 'none',
  explanation: 'preemption: not possible while the site is cut off.',
  isWaiting: false,
}

/** Refuses a pod whose binding would also write a PVC or a ResourceClaim. */
export function branchRefusal(pod: PodInfo, snapshot: Snapshot): Decision | undefined {
  if (waitingClaims(pod, snapshot).length === 0 && !snapshot.deviceNeeds?.(pod)) return undefined
  const refusal = 'PVCs cannot be bound and ResourceClaims cannot be reserved while the site is cut off'
  return { kind: 'none', rejections: new Map(), refusal, plugins: new Set() }
}
