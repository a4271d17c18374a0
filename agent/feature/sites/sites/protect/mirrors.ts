/** The part of the plan that turns copies into mirrors. Pure. */
import { modeOf, type ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { keyFor, namespaceOf } from '../../../../control/object/meta.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import type { ProtectionPlanner, ReportedVolume } from '../../../data/volumes/index.ts'
import type { ClusterFacts } from '../check/facts.ts'

export interface MirrorPlan {
  /** The volume as a mirror, if that is to be awaited. */
  mirrored?: ReportedVolume
  /** Set if the volume needs a new `mirrorRequest`. */
  step?: string
  note?: string
}

/**
 * @param planned the volume with its replica and automatic failover
 * @param obstacle what keeps the cluster or the pod's other volumes from changing modes
 */
export function planMirror(
  volume: ReplicatedVolume,
  planned: ReportedVolume,
  planner: ProtectionPlanner,
  obstacle: string | undefined,
): MirrorPlan {
  const { spec, status } = volume
  if (modeOf(volume) === 'mirrored' || spec.prefersMirror === false) return {}
  const stays = (reason: string): string => `The PVC ${spec.claim.name} has a copy instead of a mirror: ${reason}.`
  const mirrored = planner.mirrored(planned)
  if ('reason' in mirrored) return { note: stays(mirrored.reason) }
  if (obstacle) return { note: stays(obstacle) }
  if (spec.prefersMirror && spec.mirrorRequest !== status.observedMirrorRequest) return { mirrored }
  const step = `turn the copy of the PVC ${spec.claim.name} into a mirror on ${mirrored.status.mirror!.peer}, which may restart its pods once; it cannot fail over until the mirror is current`
  // A new request clears these reports, so they are the outcome of the last attempt, and waiting would not help.
  const reports = Object.values(status.mirrorReadiness ?? {})
  if (reports.includes('failed')) return { step, note: stays('the last attempt failed; see the events of the PVC') }
  return { mirrored, step }
}

/** The copies of a pod become mirrors only if all of them can. */
export function podObstacle(
  { spec: { claim } }: ReplicatedVolume,
  { pods, storage }: ClusterFacts,
  planner: ProtectionPlanner,
): string | undefined {
  const staysCopy = (name: string): boolean => {
    const { volume } = storage.get(keyFor(claim.namespace, name)) ?? {}
    if (!volume?.status.copies.length || volume.status.mirror || volume.spec.prefersMirror === false) return false
    return 'reason' in planner.mirrored(volume)
  }
  const other = pods
    .filter((pod) => namespaceOf(pod) === claim.namespace && claimNamesOf(pod).includes(claim.name))
    .flatMap(claimNamesOf)
    .find((name) => name !== claim.name && staysCopy(name))
  return other && `its pod also uses the PVC ${other}, which stays a copy`
}
