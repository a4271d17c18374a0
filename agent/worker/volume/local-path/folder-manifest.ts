import { dirname, join } from 'node:path'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../api/schema/generated/types/core-v1.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import type { FolderOwner } from './folder-owner.ts'
import { localPathClass, volumeFor } from './provisioner.ts'

/** A PV for an existing folder, and a PVC that binds to it. The policy is Retain, so that a mistake here deletes nothing. */
export function manifestFor(
  { name: volumeName, path }: { name: string; path: string },
  { namespace, name, ...owner }: FolderOwner,
  nodeName: string,
): [PersistentVolume, PersistentVolumeClaim] {
  // Rancher's provisioner names its folders VOLUME_NAMESPACE_PVC.
  if (volumeName.includes('_')) {
    const valid = join(dirname(path), volumeName.split('_')[0]!)
    throw new AdminRefusal(`a PV cannot have the name of this folder: rename it to ${valid}, and try again`)
  }
  const claim: PersistentVolumeClaim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name },
    spec: {
      accessModes: owner.accessModes ?? ['ReadWriteOnce'],
      resources: { requests: { storage: owner.storage ?? '1Gi' } },
      storageClassName: owner.storageClassName ?? localPathClass.metadata!.name,
      volumeName,
    },
  }
  const volume = volumeFor(claim, nodeName, path, 'Retain')
  return [{ ...volume, metadata: { ...volume.metadata, name: volumeName } }, claim]
}

export function claimNamed(text: string): { namespace: string; name: string } {
  const [namespace, name, ...rest] = text.split('/')
  if (!namespace || !name || rest.length > 0) throw new AdminRefusal(`--pvc ${text}: expected NAMESPACE/NAME`)
  return { namespace, name }
}
