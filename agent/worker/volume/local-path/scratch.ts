/** A scratch volume belongs to a pod's generic ephemeral volume. Its data ends with the pod, so it skips the trash. */
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../api/schema/generated/types/core-v1.ts'

/** On a PV: the UID of the ephemeral PVC for which it was provisioned. The PVC is gone when the PV is reclaimed. */
export const scratchAnnotation = 'skein.local/scratch-claim'

/** The name matters, because a StatefulSet also makes a pod the owner of its PVCs when it scales down. */
function isEphemeral({ metadata }: PersistentVolumeClaim): boolean {
  const owners = metadata?.ownerReferences ?? []
  return owners.some(
    ({ kind, name, controller }) => kind === 'Pod' && controller && metadata?.name?.startsWith(`${name}-`),
  )
}

/** For a newly provisioned PV. */
export function withScratchMark(volume: PersistentVolume, claim: PersistentVolumeClaim): PersistentVolume {
  if (!isEphemeral(claim)) return volume
  const annotations = { ...volume.metadata?.annotations, [scratchAnnotation]: claim.metadata!.uid! }
  return { ...volume, metadata: { ...volume.metadata, annotations } }
}

export function isScratch({ metadata, spec }: PersistentVolume): boolean {
  const uid = metadata?.annotations?.[scratchAnnotation]
  return uid !== undefined && uid === spec?.claimRef?.uid
}

/** The PV without its mark, if somebody has detached its PVC from the pod in order to keep it. Otherwise undefined. */
export function withoutStaleMark(volume: PersistentVolume, claim: PersistentVolumeClaim): PersistentVolume | undefined {
  const { [scratchAnnotation]: uid, ...annotations } = volume.metadata?.annotations ?? {}
  if (uid === undefined || uid !== claim.metadata?.uid || isEphemeral(claim)) return undefined
  return { ...volume, metadata: { ...volume.metadata, annotations } }
}
