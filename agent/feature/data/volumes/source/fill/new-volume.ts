/** For commands that create a Volume on this node themselves, because no PVC can express its source. */

import { objectWhen } from '../../../../../../api/client/object-when.ts'
import { ignoreNotFound } from '../../../../../../api/object/api-error.ts'
import {
  type ReplicatedVolume,
  replicatedVolumes,
  roomBytesFor,
  supportsImage,
  type VolumeSource,
  type VolumeSpec,
  volumeSupportAnnotation,
} from '../../../../../../api/object/volume-kind.ts'
import {
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  storageclasses,
} from '../../../../../../api/schema/generated/resources.ts'
import type { PersistentVolumeClaim } from '../../../../../../api/schema/generated/types/core-v1.ts'
import type { StorageClass } from '../../../../../../api/schema/generated/types/storage-v1.ts'
import { nameOf } from '../../../../../control/object/meta.ts'
import { modeOfClass, volumeSupportOf } from '../../../../../control/object/replicated-volume.ts'
import { manifestFor } from '../../../../../worker/volume/local-path/folder-manifest.ts'
import type { FolderOwner } from '../../../../../worker/volume/local-path/folder-owner.ts'
import { withMirrorPreference } from '../../control/classes.ts'
import { chooseFilesystem, persistentVolumeFor, referenceTo, sizeText, volumeFor } from '../../control/objects.ts'
import { prefersMirror, readClass } from '../../control/parameters.ts'
import { prepareForVolumes } from '../../control/prepare.ts'
import { contentOn } from '../../holder/report.ts'
import { awaitedOrphan } from '../../shared/awaited-orphan.ts'
import type { SourceContext } from './context.ts'

export async function replicatedClass({ client }: SourceContext, name = ''): Promise<StorageClass> {
  const storageClass = await client.resource(storageclasses).get(name).catch(ignoreNotFound)
  if (!storageClass)
    throw new Error(
      `there is no StorageClass ${name}: see kubectl get storageclasses, or undo its deletion with skein undo`,
    )
  if (!modeOfClass(storageClass))
    throw new Error(`--class ${name}: expected copied, mirrored, or another StorageClass of their provisioner`)
  const [problem] = readClass(storageClass).problems
  if (problem) throw new Error(`the StorageClass ${name} is invalid: ${problem.field}: ${problem.message}`)
  return storageClass
}

/** Prepares the cluster for volumes of the class, and returns the Volume that the PVC gets on this node. */
export async function preparedVolume(
  { client, nodeName, fills, holders, isUpgraded }: SourceContext,
  claim: PersistentVolumeClaim,
  storageClass: StorageClass,
  name: string,
  source: VolumeSource,
): Promise<ReplicatedVolume> {
  await prepareForVolumes(client, nameOf(storageClass))
  const volume = volumeFor(claim, storageClass, name, nodeName, source)
  const cloned = source.kind === 'clone' || source.kind === 'snapshot' ? source.volume : undefined
  // An orphaned image has no Volume.
  const image = cloned ? fills.holder?.images.get(cloned) : undefined
  const stored = cloned && !image ? await client.resource(replicatedVolumes).get(cloned) : undefined
  chooseFilesystem(volume.spec, image?.record ?? stored?.spec, isUpgraded())
  if (cloned && volume.spec.filesystem)
    Object.assign(volume.spec, await contentOn(holders, stored?.status.primary ?? nodeName, cloned))
  return prefersMirror(storageClass) ? withMirrorPreference(volume) : volume
}

export async function checkSupport({ client, nodeName }: SourceContext, spec: VolumeSpec): Promise<void> {
  const node = await objectWhen(client.resource(nodes), nodeName, ({ metadata }) =>
    Boolean(metadata?.annotations?.[volumeSupportAnnotation]),
  )
  const support = volumeSupportOf(node ?? {})
  if (!supportsImage(support, spec))
    throw new Error(
      `${nodeName} cannot hold ${spec.mode} volumes with ${spec.filesystem ?? 'btrfs'}: run skein check there`,
    )
  const [neededBytes, freeBytes] = [roomBytesFor(spec), support.freeBytes]
  if (freeBytes < neededBytes)
    throw new Error(
      `the volume needs ${sizeText(neededBytes)} on ${nodeName}, which has room for ${sizeText(freeBytes)}: free some disk space`,
    )
}

const waitsForImage = (claim: PersistentVolumeClaim): boolean =>
  awaitedOrphan(claim)?.kind === 'image' && claim.spec?.volumeName === `pvc-${claim.metadata?.uid}`

/** Creates a bound PVC, or binds one that waits for an orphaned image. Its pods wait until it is filled. Returns the name of its volume. */
export async function createClaim(context: SourceContext, owner: FolderOwner, source: VolumeSource): Promise<string> {
  const { client, nodeName } = context
  const storageClass = await replicatedClass(context, owner.storageClassName)
  const claims = client.resource(persistentvolumeclaims, owner.namespace)
  const present = await claims.get(owner.name).catch(ignoreNotFound)
  const waiting = present && waitsForImage(present) ? present : undefined
  const name = waiting?.spec?.volumeName ?? `pvc-${crypto.randomUUID()}`
  const [, wanted] = manifestFor({ name, path: '' }, owner, nodeName)
  if (!waiting) await claims.create(wanted, { dryRun: true })
  const prepared = await preparedVolume(context, wanted, storageClass, name, source)
  await checkSupport(context, prepared.spec)
  const claim = waiting ?? (await claims.create(wanted))
  const volume = { ...prepared, spec: { ...prepared.spec, claim: referenceTo(claim) } }
  await client.resource(replicatedVolumes).create({ ...volume, status: { ...volume.status, provisioning: true } })
  await client.resource(persistentvolumes).create(persistentVolumeFor(claim, volume, storageClass.reclaimPolicy))
  return name
}
