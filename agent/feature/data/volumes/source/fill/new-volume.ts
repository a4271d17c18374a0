/** For commands that create a Volume on this node themselves, because no PVC can express its source. */

import { objectWhen } from '../../../../../../api/client/object-when.ts'
import {
  imageBytesFor,
  replicatedVolumes,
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
import type { StorageClass } from '../../../../../../api/schema/generated/types/storage-v1.ts'
import { nameOf } from '../../../../../control/object/meta.ts'
import { modeOfClass, volumeSupportOf } from '../../../../../control/object/replicated-volume.ts'
import { manifestFor } from '../../../../../worker/volume/local-path/folder-manifest.ts'
import type { FolderOwner } from '../../../../../worker/volume/local-path/folder-owner.ts'
import { ignoreNotFound } from '../../../../../worker/volume/local-path/volume-origin.ts'
import { classOn, pendingSupport, prefersMirror } from '../../control/classes.ts'
import { nodesOf } from '../../control/node-view.ts'
import { persistentVolumeFor, sizeText, volumeFor } from '../../control/objects.ts'
import { readClass } from '../../control/parameters.ts'
import { prepareForVolumes } from '../../control/prepare.ts'
import type { SourceContext } from './context.ts'

export async function replicatedClass({ client }: SourceContext, name = ''): Promise<StorageClass> {
  const storageClass = await client.resource(storageclasses).get(name).catch(ignoreNotFound)
  if (!storageClass || !modeOfClass(storageClass))
    throw new Error(`--class ${name}: expected copied, mirrored, or another StorageClass of their provisioner`)
  const [problem] = readClass(storageClass).problems
  if (problem) throw new Error(`the StorageClass ${name} is invalid: ${problem.field}: ${problem.message}`)
  return storageClass
}

const supportWaitMs = 30_000

/** Prepares the cluster for volumes of the class, and returns the class as it applies on this node. */
export async function preparedClass(
  { client, nodeName }: SourceContext,
  storageClass: StorageClass,
): Promise<StorageClass> {
  await prepareForVolumes(client, nameOf(storageClass))
  if (!prefersMirror(storageClass)) return storageClass
  const deadlineMs = performance.now() + supportWaitMs
  for (;;) {
    const { items } = await client.resource(nodes).list({ resourceVersion: '0' })
    const facts = nodesOf(items, Date.now())
    const pending = pendingSupport(items, facts, facts.get(nodeName)?.site).join(', ')
    if (!pending) return classOn(storageClass, nodeName, facts)
    if (performance.now() > deadlineMs)
      throw new Error(
        `still waiting for ${pending} to report the supported volume modes: check skein health, and try again`,
      )
    await Bun.sleep(500)
  }
}

export async function checkSupport(
  { client, nodeName }: SourceContext,
  { mode, sizeBytes }: VolumeSpec,
): Promise<void> {
  const node = await objectWhen(client.resource(nodes), nodeName, ({ metadata }) =>
    Boolean(metadata?.annotations?.[volumeSupportAnnotation]),
  )
  const { modes, freeBytes } = volumeSupportOf(node ?? {})
  if (!modes.includes(mode)) throw new Error(`${nodeName} cannot hold ${mode} volumes: run skein check there`)
  const neededBytes = imageBytesFor(sizeBytes)
  if (freeBytes < neededBytes)
    throw new Error(
      `the volume needs ${sizeText(neededBytes)} on ${nodeName}, which has room for ${sizeText(freeBytes)}: free some disk space`,
    )
}

/** Creates a bound PVC, whose pods wait until the holder has filled it. Returns the name of its volume. */
export async function createClaim(context: SourceContext, owner: FolderOwner, source: VolumeSource): Promise<string> {
  const { client, nodeName } = context
  const named = await replicatedClass(context, owner.storageClassName)
  const name = `pvc-${crypto.randomUUID()}`
  const claims = client.resource(persistentvolumeclaims, owner.namespace)
  const [, wanted] = manifestFor({ name, path: '' }, owner, nodeName)
  await claims.create(wanted, { dryRun: true })
  const storageClass = await preparedClass(context, named)
  await checkSupport(context, volumeFor(wanted, storageClass, name, nodeName).spec)
  const claim = await claims.create(wanted)
  const volume = volumeFor(claim, storageClass, name, nodeName, source)
  await client.resource(replicatedVolumes).create({ ...volume, status: { ...volume.status, provisioning: true } })
  await client.resource(persistentvolumes).create(persistentVolumeFor(claim, volume, storageClass.reclaimPolicy))
  return name
}
