import { join } from 'node:path'
import type { Client } from '../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import { namespaces, persistentvolumeclaims, persistentvolumes } from '../../../../api/schema/generated/resources.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { claimNamed, manifestFor } from './folder-manifest.ts'
import type { FolderOwner } from './folder-owner.ts'
import { volumeFor } from './provisioner.ts'
import type { VolumeTrash } from './trash.ts'
import type { VolumeOrigin } from './trash-policy.ts'

export interface UndeleteRequest {
  id: string
  /** `NAMESPACE/NAME`. The default is the former PVC, if its namespace is still the same. */
  pvc?: string
  /** If set, only the existing PVC with this UID gets the volume. */
  claimUid?: string
}

/**
 * Takes a volume out of the trash and binds it to a PVC, which is created unless it already waits for this volume.
 * Returns the PVC as `NAMESPACE/NAME`. A crash before the PV exists leaves an orphaned folder, which is never deleted.
 */
export async function undelete(
  client: Client,
  nodeName: string,
  trash: Pick<VolumeTrash, 'directory' | 'takeOut' | 'add'> & { get(id: string): VolumeOrigin },
  request: UndeleteRequest,
): Promise<string> {
  const origin = trash.get(request.id)
  const name = origin.volume
  const path = join(trash.directory, name)
  const owner = await recipient(client, origin, request.pvc)
  const pvc = `${owner.namespace}/${owner.name}`
  const claims = client.resource(persistentvolumeclaims, owner.namespace)
  const waiting = await claims.get(owner.name).catch(ignoreNotFound)
  if (request.claimUid !== undefined && waiting?.metadata?.uid !== request.claimUid)
    throw new AdminRefusal(`the PVC ${pvc} was deleted again`)
  if (waiting && (waiting.spec?.volumeName !== name || waiting.metadata?.deletionTimestamp))
    throw new AdminRefusal(`another PVC ${pvc} exists: delete it first, or choose a new name with --pvc NAMESPACE/NAME`)

  const present = await client.resource(persistentvolumes).get(name).catch(ignoreNotFound)
  if (present) {
    const { claimRef, local, nodeAffinity } = present.spec ?? {}
    if (present.metadata?.deletionTimestamp || present.status?.phase === 'Released')
      throw new AdminRefusal(`the PV ${name} is Released or still being deleted: try again when it is gone`)
    const isHere = nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.includes(nodeName)
    if (`${claimRef?.namespace}/${claimRef?.name}` !== pvc || local?.path !== path || !isHere)
      throw new AdminRefusal(`the PV ${name} exists again, for another PVC or folder: see kubectl describe pv ${name}`)
  }

  const claim = waiting ?? (await claims.create(manifestFor({ name, path }, owner, nodeName)[1]))
  await trash.takeOut(request.id)
  if (present) return pvc
  const volume = volumeFor(claim, nodeName, path, 'Delete')
  try {
    await client.resource(persistentvolumes).create({ ...volume, metadata: { ...volume.metadata, name } })
  } catch (error) {
    // Lets the command be repeated.
    await trash.add(origin)
    throw error
  }
  return pvc
}

async function recipient(client: Client, origin: VolumeOrigin, pvc: string | undefined): Promise<FolderOwner> {
  const owner = pvc === undefined ? origin.owner : { ...origin.owner, ...claimNamed(pvc) }
  if (!owner) throw new AdminRefusal(`${origin.volume} has no record of its PVC: name one with --pvc NAMESPACE/NAME`)
  const namespace = (await client.resource(namespaces).get(owner.namespace).catch(ignoreNotFound))?.metadata
  if (!namespace || namespace.deletionTimestamp)
    throw new AdminRefusal(
      `the namespace ${owner.namespace} does not exist or is being deleted: bring it back with skein undo, or choose another with --pvc NAMESPACE/NAME`,
    )
  if (pvc === undefined && namespace.uid !== origin.namespaceUid)
    throw new AdminRefusal(
      `the namespace ${owner.namespace} was created again and may belong to someone else: to give it the data, add --pvc ${owner.namespace}/${owner.name}`,
    )
  return owner
}
