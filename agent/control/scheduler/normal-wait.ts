/** Separates the waits of every start, handover and failover from pods that do not fit. Pure. */
import { creationTimeMs } from '../object/failed-over.ts'
import { prepareFilters } from './decision.ts'
import type { Snapshot } from './framework/snapshot.ts'
import type { PodInfo } from './model/node-info.ts'

/** From the pod's creation. It covers the failover of a copied volume. */
const maxWaitMs = 2 * 60_000

/** How much longer this unscheduled pod may wait without a Warning event. Undefined if the event is due. */
export function normalWaitMs(info: PodInfo, snapshot: Snapshot, isMoving: boolean, nowMs: number): number | undefined {
  const leftMs = maxWaitMs - Math.abs(nowMs - creationTimeMs(info.pod))
  return leftMs > 0 && (isMoving || fitsSoon(info, snapshot)) ? leftMs : undefined
}

function fitsSoon(info: PodInfo, snapshot: Snapshot): boolean {
  if (snapshot.nodes.length === 0) return true
  const { filters, refusal } = prepareFilters(info, snapshot)
  if (refusal) return refusal.isTemporary === true
  return snapshot.nodes.some((node) => {
    let isWaiting = false
    for (const { check } of filters) {
      const rejection = check(node)
      if (rejection && !rejection.isTemporary) return false
      if (rejection) isWaiting = true
    }
    return isWaiting
  })
}
