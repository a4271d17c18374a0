/** Undeletes and purges Volumes that are in the trash, or retained without a PersistentVolume. Callable on any node. */

import type { Client } from '../../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { timestamp } from '../../../../../api/object/time.ts'
import {
  type ReplicatedVolume,
  replicatedVolumes,
  trashAgeSeconds,
  type VolumeState,
} from '../../../../../api/object/volume-kind.ts'
import {
  namespaces,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
} from '../../../../../api/schema/generated/resources.ts'
import { isDeleting, keyOf, nameOf, uidOf } from '../../../../control/object/meta.ts'
import { podsOfGoneClaim } from '../../../../control/object/unclaimed-use.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { claimNamed } from '../../../../worker/volume/local-path/folder-manifest.ts'
import { retentionMs } from '../../../../worker/volume/local-path/trash-policy.ts'
import { persistentVolumeFor, referenceTo, sizeText } from './objects.ts'

/** How much longer the cluster has to run before the volume is purged. */
export const trashLeftMs = (state: VolumeState): number => Math.max(0, retentionMs - trashAgeSeconds(state) * 1000)

/** What still needs the data of a deleted volume. */
export function purgeObstacle(volume: ReplicatedVolume, all: readonly ReplicatedVolume[]): string | undefined {
  if (volume.status.snapshots?.length) return 'it has VolumeSnapshots; delete them first'
  const reader = all.find(
    ({ spec: { source }, status }) =>
      !status.populated &&
      !status.trashedAt &&
      (source?.kind === 'clone' || source?.kind === 'snapshot') &&
      source.volume === nameOf(volume),
  )
  return reader && `the PVC ${reader.spec.claim.namespace}/${reader.spec.claim.name} is still being filled from it`
}

export async function purgeVolume(client: Client, name: string): Promise<void> {
  const volumes = client.resource(replicatedVolumes)
  const volume = await deletedVolume(client, name)
  const { spec, status } = volume
  const claim = await client
    .resource(persistentvolumeclaims, spec.claim.namespace)
    .get(spec.claim.name)
    .catch(ignoreNotFound)
  const isClaimed = !status.trashedAt && claim?.metadata?.uid === spec.claim.uid
  const obstacle = isClaimed ? 'its PVC still exists' : purgeObstacle(volume, (await volumes.list()).items)
  if (obstacle) throw new AdminRefusal(`${name} cannot be purged: ${obstacle}`)
  // The PVC and the PV go without waiting for the pods if somebody removes their finalizers.
  const others = status.trashedAt ? [] : (await client.resource(pods, spec.claim.namespace).list()).items
  const [user] = podsOfGoneClaim(spec.claim, claim, others)
  if (user) throw new AdminRefusal(`${name} cannot be purged: the pod ${keyOf(user)} still uses it`)
  await volumes.update({
    ...volume,
    status: { ...status, trashedAt: status.trashedAt ?? timestamp(Date.now()), purged: true },
  })
}

/**
 * Binds the volume to a PVC, which is created unless it already waits for this volume. Returns the PVC as `NAMESPACE/NAME`.
 * After a failure it can be repeated.
 *
 * @param pvc `NAMESPACE/NAME`. The default is the former PVC, if its namespace is still the same.
 * @param claimUid If set, only the existing PVC with this UID gets the volume.
 */
export async function undeleteVolume(client: Client, name: string, pvc?: string, claimUid?: string): Promise<string> {
  const volume = await deletedVolume(client, name)
  const { spec } = volume
  const { trashedAt, provisioning: _, ...status } = volume.status
  if (status.purged) throw new AdminRefusal(`${name} was purged: its data is gone`)
  const owner = pvc === undefined ? spec.claim : claimNamed(pvc)
  const key = `${owner.namespace}/${owner.name}`
  const namespace = await client.resource(namespaces).get(owner.namespace).catch(ignoreNotFound)
  if (!namespace || isDeleting(namespace))
    throw new AdminRefusal(
      `the namespace ${owner.namespace} does not exist or is being deleted: bring it back with skein undo, or choose another with --pvc NAMESPACE/NAME`,
    )
  if (pvc === undefined && uidOf(namespace) !== spec.origin?.namespaceUid)
    throw new AdminRefusal(
      `the namespace ${owner.namespace} was created again and may belong to someone else: to give it the data, add --pvc ${key}`,
    )
  const claims = client.resource(persistentvolumeclaims, owner.namespace)
  const waiting = await claims.get(owner.name).catch(ignoreNotFound)
  if (claimUid !== undefined && waiting?.metadata?.uid !== claimUid)
    throw new AdminRefusal(`the PVC ${key} was deleted again`)
  if (waiting && (waiting.spec?.volumeName !== name || isDeleting(waiting)))
    throw new AdminRefusal(`another PVC ${key} exists: delete it first, or choose a new name with --pvc NAMESPACE/NAME`)

  const { storageClassName = spec.mode, accessModes = ['ReadWriteOnce'] } = spec.origin ?? {}
  const resources = { requests: { storage: sizeText(spec.sizeBytes) } }
  const metadata = { namespace: owner.namespace, name: owner.name }
  const claim =
    waiting ?? (await claims.create({ metadata, spec: { volumeName: name, storageClassName, accessModes, resources } }))
  // This write and a purge exclude each other.
  await client.resource(replicatedVolumes).update({ ...volume, spec: { ...spec, claim: referenceTo(claim) }, status })
  const persistent = persistentVolumeFor(claim, volume, trashedAt ? 'Delete' : 'Retain')
  // The PVC of a converted volume still has the class local-path, which can neither grow nor restore this volume.
  await client.resource(persistentvolumes).create({ ...persistent, spec: { ...persistent.spec, storageClassName } })
  return key
}

async function deletedVolume(client: Client, name: string): Promise<ReplicatedVolume> {
  const volume = await client.resource(replicatedVolumes).get(name).catch(ignoreNotFound)
  if (!volume) throw new AdminRefusal(`there is no volume ${name}: see skein volumes list`)
  if (volume.status.provisioning && !volume.status.trashedAt) throw new AdminRefusal(`${name} is still being created`)
  const persistent = await client.resource(persistentvolumes).get(name).catch(ignoreNotFound)
  if (!persistent) return volume
  const isRetained = persistent.status?.phase === 'Released' && !volume.status.trashedAt
  const advice = isRetained
    ? `run kubectl delete pv ${name} first, which keeps the data`
    : `see kubectl describe pv ${name}`
  throw new AdminRefusal(`the PersistentVolume ${name} still exists: ${advice}`)
}
