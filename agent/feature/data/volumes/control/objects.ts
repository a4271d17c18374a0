/** The objects of a new volume. */
import {
  isForManyNodes,
  type ReplicatedVolume,
  replicatedVolumes,
  type VolumeSource,
  type VolumeSpec,
  volumeDriver,
} from '../../../../../api/object/volume-kind.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { StorageClass } from '../../../../../api/schema/generated/types/storage-v1.ts'
import { formatQuantity, quantityValue } from '../../../../../api/schema/quantity.ts'
import { apiVersionOf, nameOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import { classOf, provisionedByAnnotation, requestedSize } from '../../../../control/object/volume-match.ts'
import { readClass } from './parameters.ts'

/** Keeps a deleted PersistentVolume until its reclaim policy has been applied. */
export const reclaimFinalizer = 'external-provisioner.volume.kubernetes.io/finalizer'

/** The controller adds the copies and the mirror. */
export function volumeFor(
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  name: string,
  primary: string,
  source?: VolumeSource,
): ReplicatedVolume {
  const { mode, policy } = readClass(storageClass)
  const sizeBytes = quantityValue(requestedSize(claim))
  return {
    apiVersion: apiVersionOf(replicatedVolumes),
    kind: 'Volume',
    metadata: { name },
    spec: {
      mode,
      filesystem: 'ext4',
      sizeBytes,
      claim: referenceTo(claim),
      policy,
      origin: { mountOptions: storageClass.mountOptions },
      // A converted PVC is an existing one, which is shared only on request.
      ...(isForManyNodes(claim) && source?.kind !== 'folder' && { prefersShare: true }),
      ...(source && { source }),
    },
    status: { epoch: 1, primary, copies: [] },
  }
}

/** A clone has the blocks of its source. Until an upgrade is confirmed, nodes of release 0.6.0 may have to hold the volume. */
export function chooseFilesystem(
  spec: VolumeSpec,
  source: Pick<VolumeSpec, 'filesystem'> | undefined,
  isUpgraded: boolean,
): void {
  // The API refuses a field that is undefined.
  if (source ? !source.filesystem : !isUpgraded) delete spec.filesystem
}

export function persistentVolumeFor(
  claim: PersistentVolumeClaim,
  volume: ReplicatedVolume,
  reclaimPolicy = 'Delete',
): PersistentVolume {
  const name = nameOf(volume)
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations: { [provisionedByAnnotation]: volumeDriver }, finalizers: [reclaimFinalizer] },
    spec: {
      capacity: { storage: sizeText(volume.spec.sizeBytes, claim) },
      accessModes: claim.spec?.accessModes,
      storageClassName: classOf(claim),
      mountOptions: volume.spec.origin?.mountOptions,
      volumeMode: 'Filesystem',
      persistentVolumeReclaimPolicy: reclaimPolicy,
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...referenceTo(claim) },
      csi: { driver: volumeDriver, volumeHandle: name, fsType: volume.spec.filesystem ?? 'btrfs' },
    },
  }
}

export function referenceTo(claim: PersistentVolumeClaim): ReplicatedVolume['spec']['claim'] {
  return { namespace: namespaceOf(claim), name: nameOf(claim), uid: uidOf(claim) }
}

/** A quantity, written as in the PVC if that asks for the same size. */
export function sizeText(bytes: number, claim?: PersistentVolumeClaim): string {
  if (claim && quantityValue(requestedSize(claim)) === bytes) return requestedSize(claim)
  return formatQuantity({ nanos: BigInt(bytes) * 10n ** 9n, format: bytes % 1024 === 0 ? 'BinarySI' : 'DecimalSI' })
}
