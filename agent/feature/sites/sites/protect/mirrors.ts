/** The part of the plan that turns copies into mirrors. Pure. */
import { modeOf, type ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { keyFor, namespaceOf } from '../../../../control/object/meta.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import type { ProtectionPlanner, ReportedVolume } from '../../../data/volumes/index.ts'
import type { ClusterFacts } from '../check/facts.ts'

export interface MirrorPlan {
  /** The volume as a mirror, if that is to be awaited. */
  mirrored?: ReportedVolume
  /** Set if the volume does not prefer a mirror yet. */
  step?: string
  note?: string
}

/**
 * @param planned the volume with its replica and automatic failover
 * @param obstacle what keeps the pod's other volumes from getting mirrors
 */
export function planMirror(
  volume: ReplicatedVolume,
  planned: ReportedVolume,
  planner: ProtectionPlanner,
  obstacle: string | undefined,
): MirrorPlan {
  const { spec } = volume
  if (modeOf(volume) === 'mirrored' || spec.prefersMirror === false) return {}
  const { name } = spec.claim
  const stays = (reason: string): string => `The PVC ${name} has a copy instead of a mirror: ${reason}.`
  const mirrored = planner.mirrored(planned)
  const where = 'reason' in mirrored ? 'as soon as its servers allow that' : `on ${mirrored.status.mirror!.peer}`
  const step = spec.prefersMirror
    ? undefined
    : `turn the copy of the PVC ${name} into a mirror ${where}, which restarts its pods once; it cannot fail over until the mirror is current`
  if ('reason' in mirrored) return { step, note: stays(mirrored.reason) }
  return obstacle ? { step, note: stays(obstacle) } : { mirrored, step }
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
