/** The checks before a backup goes into a PVC. */
import type { Client } from '../../../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../../../api/object/api-error.ts'
import { provisionsFolders } from '../../../../../../api/object/local-path.ts'
import { volumeDriver } from '../../../../../../api/object/volume-kind.ts'
import { projectsSharing, sharedVolumeOf } from '../../../../../../api/schema/bind-mount.ts'
import {
  namespaces,
  persistentvolumes,
  pods,
  replicasets,
  statefulsets,
  storageclasses,
} from '../../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import type { StorageClass } from '../../../../../../api/schema/generated/types/storage-v1.ts'
import { parseQuantity, quantityValue } from '../../../../../../api/schema/quantity.ts'
import type { LocalVolume } from '../../shared/volume.ts'
import { inUse } from '../disk/disk.ts'
import { type Backup, type LocatedBackup, splitKeyId } from '../model/backup.ts'
import type { RestoreRequest } from '../model/rpc.ts'

export async function classNamed(client: Client, name: string | undefined): Promise<StorageClass | undefined> {
  return name ? client.resource(storageclasses).get(name).catch(ignoreNotFound) : undefined
}

/** Whether the new PVC is copied or mirrored. Throws if the class or size that was asked for cannot work. */
export async function needsImage(
  client: Client,
  { spec, sizeBytes }: Backup,
  { storageClass, size }: RestoreRequest,
): Promise<boolean> {
  if (size !== undefined && !(parseQuantity(size) && quantityValue(size) > 0))
    throw new Error('--size: expected a quantity such as 10Gi')
  const name = storageClass ?? spec.storageClassName
  const found = await classNamed(client, name)
  if (found?.provisioner !== volumeDriver) {
    if (storageClass === undefined || provisionsFolders(found?.provisioner)) return false
    throw new Error('--class: expected local-path, copied, mirrored, or another StorageClass of their provisioners')
  }
  // The size of a backup counts holes, so a size that was given, or that held the data before, is tried.
  if (size !== undefined || name === spec.storageClassName || sizeBytes <= quantityValue(spec.storage ?? '0'))
    return true
  throw new Error(
    `the backup has ${Math.ceil(sizeBytes / 2 ** 20)}Mi, and its PVC only ${spec.storage}: give a larger --size`,
  )
}

/** Backups are found by name, and a namespace of the same name may belong to another tenant. */
export async function assertSameTenant(
  { client, volumes }: { client: Client; volumes(): LocalVolume[] },
  backup: LocatedBackup,
): Promise<void> {
  const { repository, origin, time } = backup
  if (volumes().some((volume) => volume.repository === splitKeyId(repository).volume)) return
  const name = repository.split('/')[0]!
  const { uid, creationTimestamp = '' } =
    (await client.resource(namespaces).get(name).catch(ignoreNotFound))?.metadata ?? {}
  if (uid === undefined)
    throw new Error(`the namespace ${name} does not exist: bring it back with skein undo, or create it`)
  if (origin?.namespaceUid ? origin.namespaceUid === uid : Date.parse(creationTimestamp) <= Date.parse(time)) return
  throw new Error(
    `the namespace ${name} was created again and may belong to someone else: to give it the data, add --allow-recreated-namespace`,
  )
}

interface Wait {
  signal: AbortSignal
  timeoutMs: number
}

/** Whether the pod is being deleted, or its controller is about to delete it. */
async function isStopping(client: Client, namespace: string, { metadata }: Pod): Promise<boolean> {
  if (metadata?.deletionTimestamp) return true
  const owner = metadata?.ownerReferences?.find(({ controller }) => controller)
  if (owner?.apiVersion !== 'apps/v1' || !['StatefulSet', 'ReplicaSet'].includes(owner.kind)) return false
  const owners =
    owner.kind === 'StatefulSet' ? client.resource(statefulsets, namespace) : client.resource(replicasets, namespace)
  const scale = await owners.getScale(owner.name).catch(ignoreNotFound)
  return scale !== undefined && !scale.spec?.replicas
}

/** A pod that has finished still blocks the deletion of a PVC, which the replacement of a replicated volume needs. */
async function assertNoPods(client: Client, volume: LocalVolume, wait: Wait | undefined): Promise<void> {
  const { namespace, claimName, replicated } = volume
  const all = client.resource(pods, namespace)
  const isUser = ({ spec, status }: Pod) =>
    (replicated || !['Succeeded', 'Failed'].includes(status?.phase ?? '')) &&
    spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claimName)
  const signal = wait && AbortSignal.any([wait.signal, AbortSignal.timeout(wait.timeoutMs)])
  while (true) {
    const { items, metadata } = await all.list()
    const users = items.filter(isUser)
    if (users.length === 0) return
    for (const user of users)
      if (!signal || !(await isStopping(client, namespace, user))) throw new Error(inUse(user.metadata?.name))
    wait?.signal.throwIfAborted()
    const names = users.map((user) => user.metadata?.name)
    if (signal?.aborted)
      throw new Error(`the pod ${names[0]} uses this PVC and is still stopping: try again when it is gone`)
    let hasChanged = false
    for await (const event of all.watch({ resourceVersion: metadata.resourceVersion, signal })) {
      hasChanged = event.type !== 'BOOKMARK' && names.includes(event.object.metadata?.name)
      if (hasChanged) break
    }
    if (!hasChanged && !signal?.aborted) throw new Error(inUse(names[0]))
  }
}

/** @param wait for pods that are stopping */
export async function assertUnused(client: Client, volume: LocalVolume, wait?: Wait): Promise<void> {
  await assertNoPods(client, volume, wait)
  const shared = sharedVolumeOf(volume.object) ?? volume.name
  for (const project of projectsSharing(shared, (await client.resource(persistentvolumes).list()).items)) {
    const isMounted = (await client.resource(pods, project).list()).items.some(({ spec }) =>
      spec?.volumes?.some(({ hostPath }) => hostPath?.path.endsWith(`/${shared}`)),
    )
    if (isMounted)
      throw new Error(`the project ${project} uses this volume: run skein down -p ${project}, and try again`)
  }
}
