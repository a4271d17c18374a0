/** Which volumes are shared between nodes, and at which ports. Pure. See ../sharing/DESIGN.md. */
import { isForManyNodes, type ReplicatedVolume, sharedAnnotation } from '../../../../../api/object/volume-kind.ts'
import type { PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'

/** A file server listens on the first port plus its slot. */
export const sharePorts = [28500, 28899] as const
export const maxShares: number = sharePorts[1] - sharePorts[0] + 1

/** A converted volume, or one from before this feature, is shared only on request. */
export function wantsShare({ spec }: ReplicatedVolume, claim: PersistentVolumeClaim): boolean {
  const wish = claim.metadata?.annotations?.[sharedAnnotation]
  return isForManyNodes(claim) && (wish === 'true' || (spec.prefersShare === true && wish !== 'false'))
}

/** A volume in the trash keeps its slot. */
export function freeShareSlot(volumes: readonly ReplicatedVolume[]): number | undefined {
  const taken = new Set(volumes.map(({ spec }) => spec.share?.slot))
  for (let slot = 0; slot < maxShares; slot++) if (!taken.has(slot)) return slot
  return undefined
}

export const lacksSupport = (node: string): string =>
  `${node} does not support shared volumes (see skein node check ${node})`
export const lacksSlot = `the cluster has ${maxShares} shared volumes, including those in the trash`
