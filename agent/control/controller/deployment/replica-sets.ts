import type { Deployment, ReplicaSet } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { PodTemplateSpec } from '../../../../api/schema/generated/types/core-v1.ts'
import { canonicalJson } from '../../object/equal.ts'
import { scaledValue } from '../../object/int-or-percent.ts'
import { byCreation } from '../../object/meta.ts'
import { hashLabel, revisionOf } from './annotations.ts'

/** Source: k8s.io/kubernetes/pkg/controller/deployment/util/deployment_util.go. */

export function replicasOf(object: Deployment | ReplicaSet): number {
  return object.spec?.replicas ?? 1
}

/** The total desired replicas of the ReplicaSets. */
export function sumReplicas(sets: readonly ReplicaSet[]): number {
  return sets.reduce((sum, rs) => sum + replicasOf(rs), 0)
}

export function sumStatus(
  sets: readonly ReplicaSet[],
  field: 'replicas' | 'readyReplicas' | 'availableReplicas' | 'terminatingReplicas',
): number {
  return sets.reduce((sum, rs) => sum + (rs.status?.[field] ?? 0), 0)
}

/** Available pods, capped at the desired replicas because the status may be stale after scaling down. */
export function availableOf(rs: ReplicaSet): number {
  return Math.min(rs.status?.availableReplicas ?? 0, replicasOf(rs))
}

export function isRolling(deployment: Deployment): boolean {
  return deployment.spec?.strategy?.type !== 'Recreate'
}

/** The resolved maxSurge and maxUnavailable; never both 0. */
export function limitsOf(deployment: Deployment): { maxSurge: number; maxUnavailable: number } {
  const replicas = replicasOf(deployment)
  const rolling = deployment.spec?.strategy?.rollingUpdate
  const maxSurge = scaledValue(rolling?.maxSurge ?? '25%', replicas, 'up')
  const maxUnavailable = scaledValue(rolling?.maxUnavailable ?? '25%', replicas, 'down')
  return { maxSurge, maxUnavailable: maxSurge === 0 && maxUnavailable === 0 ? 1 : maxUnavailable }
}

export function maxSurgeOf(deployment: Deployment): number {
  return isRolling(deployment) ? limitsOf(deployment).maxSurge : 0
}

export function maxUnavailableOf(deployment: Deployment): number {
  if (!isRolling(deployment) || replicasOf(deployment) === 0) return 0
  return Math.min(limitsOf(deployment).maxUnavailable, replicasOf(deployment))
}

/** The ReplicaSet whose template is the Deployment's; the oldest when there are several. */
export function findNewReplicaSet(deployment: Deployment, sets: readonly ReplicaSet[]): ReplicaSet | undefined {
  const wanted = templateDigest(deployment.spec?.template)
  return [...sets].sort(byCreation).find((rs) => storedDigest(rs.spec?.template) === wanted)
}

/** A Deployment with a long history would otherwise serialize all its templates in each sync. */
const storedDigests = new WeakMap<PodTemplateSpec, string>()

function storedDigest(template: PodTemplateSpec = {}): string {
  if (!storedDigests.has(template)) storedDigests.set(template, templateDigest(template))
  return storedDigests.get(template)!
}

/** The template without the hash label, as a digest to compare. */
function templateDigest(template: PodTemplateSpec | undefined): string {
  const { [hashLabel]: _, ...labels } = template?.metadata?.labels ?? {}
  const metadata = { ...template?.metadata, labels, creationTimestamp: undefined }
  return Bun.SHA256.hash(canonicalJson({ metadata: prune(metadata), spec: template?.spec }), 'hex')
}

/** Empty maps and lists say the same as absent ones. */
function prune(metadata: Record<string, unknown>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(metadata).filter(([, value]) => {
      return value !== undefined && !(typeof value === 'object' && value !== null && Object.keys(value).length === 0)
    }),
  )
}

/** Whether the ReplicaSet has any desired replicas. */
export function isScaledUp(rs: ReplicaSet): boolean {
  return replicasOf(rs) > 0
}

/** Oldest revision first; a rollback makes an old ReplicaSet the newest. */
export function byRevision(a: ReplicaSet, b: ReplicaSet): number {
  const difference = revisionOf(a) - revisionOf(b)
  return difference === 0n ? byCreation(a, b) : difference < 0n ? -1 : 1
}

export function highestRevision(sets: readonly ReplicaSet[]): bigint {
  const newest = [...sets].sort(byRevision).at(-1)
  return newest ? revisionOf(newest) : 0n
}
