import type { StoredObjects } from '../../../../../api/object/object-check.ts'
import { holdersOf, type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'

/** A volume whose handover has not begun by then has nowhere to go, for example because its pod is pinned to the server. */
const handoverStartMs = 60_000

/** Names a replicated volume that is still leaving the drained server. */
export function pendingHandover(view: StoredObjects, node: string, drainedForMs: number): string | undefined {
  const claim = (view.list(replicatedVolumes) as ReplicatedVolume[])
    .filter(({ status }) => status.primary === node && !status.trashedAt)
    .find(({ status }) => status.handover || (holdersOf(status).length > 1 && drainedForMs < handoverStartMs))
    ?.spec.claim
  return claim && `the PVC ${claim.namespace}/${claim.name} has not moved to another server`
}
