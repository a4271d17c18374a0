import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Client } from '../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import { namespaces, persistentvolumes } from '../../../../api/schema/generated/resources.ts'
import type { PersistentVolume } from '../../../../api/schema/generated/types/core-v1.ts'
import type { FolderOwner } from './folder-owner.ts'
import type { VolumeTrash } from './trash.ts'
import type { VolumeOrigin } from './trash-policy.ts'

/** Whether the PV is a local-path folder of that node, in whichever directory. */
export function isProvisionedOn({ metadata, spec }: PersistentVolume, nodeName: string): boolean {
  if (metadata?.annotations?.['pv.kubernetes.io/provisioned-by'] !== 'skein/local-path') return false
  if (basename(spec?.local?.path ?? '') !== metadata.name) return false
  return (spec?.nodeAffinity?.required?.nodeSelectorTerms ?? []).some(({ matchExpressions = [] }) =>
    matchExpressions.some(({ operator, values }) => operator === 'In' && values?.includes(nodeName)),
  )
}

export function isProvisionedElsewhere(volume: PersistentVolume, nodeName: string): boolean {
  const node = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.[0]
  return node !== undefined && isProvisionedOn(volume, node) && !isProvisionedOn(volume, nodeName)
}

/** Undefined for a volume that names no PVC. */
export function ownerOf({ spec = {} }: PersistentVolume): FolderOwner | undefined {
  const { claimRef: { namespace, name } = {}, capacity, accessModes, storageClassName } = spec
  if (!namespace || !name) return undefined
  return { namespace, name, storage: capacity?.storage?.toString(), accessModes, storageClassName }
}

export async function originOf(client: Client, volume: PersistentVolume): Promise<VolumeOrigin> {
  const { name, uid, creationTimestamp } = volume.metadata!
  const owner = ownerOf(volume)
  const namespace = owner && (await client.resource(namespaces).get(owner.namespace).catch(ignoreNotFound))?.metadata
  // A namespace that is newer than the volume may have replaced the PVC's namespace while this node was off.
  const namespaceUid = namespace && namespace.creationTimestamp! <= creationTimestamp! ? namespace.uid : undefined
  return { volume: name!, volumeUid: uid, owner, claimUid: volume.spec?.claimRef?.uid, namespaceUid }
}

/**
 * Gives a folder back to the very PV that it was taken from, if that PV is in use after all: an undo overtook its
 * deletion, or the cluster was restored from a snapshot.
 */
export async function returnToVolume(client: Client, trash: VolumeTrash, known: PersistentVolume): Promise<void> {
  const { name = '', uid } = known.metadata!
  if (existsSync(join(trash.directory, name))) return
  const trashed = trash.list().findLast(({ volumeUid }) => volumeUid === uid)
  if (!trashed) return
  const { metadata, spec, status } = (await client.resource(persistentvolumes).get(name).catch(ignoreNotFound)) ?? {}
  if (metadata?.uid !== uid || metadata?.deletionTimestamp) return
  if (status?.phase === 'Bound' || spec?.persistentVolumeReclaimPolicy === 'Retain') await trash.takeOut(trashed.id)
}
