/** Serves `skein volumes convert`. It only creates the Volume; the holder does the rest, with or without the command. */

import { realpath, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Client } from '../../../../../api/client/client.ts'
import { objectWhen } from '../../../../../api/client/object-when.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { protectedClassName, type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { projectsSharing } from '../../../../../api/schema/bind-mount.ts'
import { persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { parseQuantity, quantityValue } from '../../../../../api/schema/quantity.ts'
import { UnknownPurposeError } from '../../../../../mesh/tunnel/refusal.ts'
import { controllerOf, nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { volumeHandleOf } from '../../../../control/object/replicated-volume.ts'
import { classOf, provisionedByAnnotation, requestedSize } from '../../../../control/object/volume-match.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { fenceOf } from '../../../../worker/volume/local-path/conversion.ts'
import { storageOf } from '../../../../worker/volume/local-path/node-path.ts'
import { localPathProvisioner } from '../../../../worker/volume/local-path/provisioner.ts'
import { withMode } from '../control/classes.ts'
import { chooseFilesystem, referenceTo, sizeText, volumeFor } from '../control/objects.ts'
import { prepareForVolumes } from '../control/prepare.ts'
import { choose } from '../decision/choice.ts'
import { conversionRefusal } from '../decision/conversion-fence.ts'
import { folderNodeOf, inventoryOf, namedNodes } from '../decision/inventory.ts'
import { conversionNeed } from '../decision/needs.ts'
import { freeShareSlot, lacksSlot } from '../decision/sharing.ts'
import type { ImageRecord } from '../image/image.ts'
import { type BoundClaim, boundClaim } from '../source/fill/bound-claim.ts'
import type { SourceContext } from '../source/fill/context.ts'
import { followFill } from '../source/fill/follow.ts'
import { chosen, evidenceFrom } from '../source/fill/inventory.ts'
import { checkSupport, preparedVolume, replicatedClass } from '../source/fill/new-volume.ts'
import { convertStream } from '../source/fill/peer-rpc.ts'
import type { ConvertRequest, FillUpdate } from '../source/fill/rpc.ts'
import { measure } from './conversion.ts'
import { cancelled, checkFit, defaultSize, successorName, successorOf } from './decisions.ts'
import { replaceablePods } from './pods.ts'

type FolderRequest = ConvertRequest & { storageClass: string }

const measuring = 'measuring the data'

/** `skein protect` and its node request a conversion at the same moment. The request that loses follows the other one. */
export async function* convert(
  context: SourceContext,
  request: ConvertRequest,
  signal: AbortSignal,
): AsyncGenerator<FillUpdate> {
  let last: FillUpdate | undefined
  try {
    for await (last of beginOrFollow(context, request, signal)) yield last
  } catch (error) {
    if (last?.progress?.step !== measuring) throw error
    const { bound } = await boundClaim(context.client, request.pvc)
    const { name } = await conversionNames(context.client, bound)
    const volume = await context.client.resource(replicatedVolumes).get(name).catch(ignoreNotFound)
    if (!volume || volume.status.trashedAt) throw error
    yield* beginOrFollow(context, request, signal)
  }
}

/** The PV's btrfs volume, if it has one, and the name of the Volume that a conversion fills. */
async function conversionNames(
  client: Client,
  bound: BoundClaim['bound'],
): Promise<{ old?: ReplicatedVolume; name: string }> {
  const volume = volumeHandleOf(bound) && (await client.resource(replicatedVolumes).get(nameOf(bound)))
  return volume && !volume.spec.filesystem ? { old: volume, name: successorName(volume) } : { name: nameOf(bound) }
}

async function* beginOrFollow(
  context: SourceContext,
  request: ConvertRequest,
  signal: AbortSignal,
): AsyncGenerator<FillUpdate> {
  const { client } = context
  const { pvc, size } = request
  if (size !== undefined && !parseQuantity(size)) throw new Error('--size: expected a quantity such as 10Gi')
  const { claim, bound } = await boundClaim(client, pvc)
  const { old, name } = await conversionNames(client, bound)
  const isReplicated = volumeHandleOf(bound) !== undefined
  const storageClass = request.storageClass ?? (isReplicated ? classOf(bound) : protectedClassName)
  if (isReplicated && storageClass !== classOf(bound))
    throw new Error(`${pvc} keeps its class "${classOf(bound)}": omit --class, or see skein volumes clone`)
  const pvNode = folderNodeOf(bound)
  if (!isReplicated && (bound.metadata?.annotations?.[provisionedByAnnotation] !== localPathProvisioner || !pvNode))
    throw new Error(`only local-path and btrfs volumes can be converted, and ${pvc} has the class "${classOf(bound)}"`)
  const result = { pvc, volume: name, storageClass }
  if (isReplicated && !old) return yield { result }
  if (controllerOf(claim)?.kind === 'Pod')
    throw new Error(
      `${pvc} ends with its pod: ${old ? 'the next pod gets an ext4 volume' : "change the class in the pod's template"}`,
    )
  const node = old?.status.primary ?? (await convertingNode(context, pvNode!, result))
  if (node !== context.nodeName) return yield* forward(context, node, { ...request, storageClass }, signal)
  const running = await runningConversion(context, name)
  if (!running) {
    yield { progress: { step: measuring } }
    await (old ? beginFromBtrfs(context, old, request) : begin(context, { claim, bound }, { ...request, storageClass }))
  } else if (
    (!old && running.spec.origin?.storageClassName !== storageClass) ||
    (size && quantityValue(size) !== running.spec.sizeBytes)
  ) {
    throw new Error(`${pvc} is being converted with another class or size: stop that with --cancel first`)
  } else if (running.status.primary !== node && !running.status.populated) {
    throw new Error(
      `${pvc} has moved away from ${running.status.primary} during its conversion: stop that with --cancel first`,
    )
  }
  for await (const progress of followFill(context, name, signal)) yield { progress }
  const claims = client.resource(persistentvolumeclaims, namespaceOf(claim))
  if (!(await objectWhen(claims, nameOf(claim), ({ spec }) => spec?.volumeName === name)))
    throw new Error(`${pvc} does not use its new volume yet: see skein volumes list (the node keeps trying)`)
  yield { result }
}

async function beginFromBtrfs(
  context: SourceContext,
  old: ReplicatedVolume,
  { pvc, size }: ConvertRequest,
): Promise<void> {
  const { client, nodeName, fills, holders } = context
  const held = fills.holder?.held(nameOf(old))
  if (!held?.isPrimary) throw new Error(`${nodeName} has not mounted the volume: see skein volumes show ${pvc}`)
  if (!context.isUpgraded()) throw new Error('ext4 volumes need a confirmed upgrade: run skein upgrade confirm')
  const refusal = conversionRefusal(old.status, old.spec.claim, held.image.record.notes)
  if (refusal) throw new Error(`${pvc} cannot be converted: ${refusal}`)
  // The trash would delete diverged versions, which only a person may do.
  for (const node of namedNodes(old.status)) {
    const reports = await holders.ask(node, nameOf(old)).catch(() => {
      throw new Error(`${node} holds the volume, and does not respond: start it, or remove it from the cluster`)
    })
    if (reports.some(({ diverged }) => diverged?.length))
      throw new Error(
        `${node} has a diverged version of ${pvc}: clone or purge it first; see skein volumes show ${pvc}`,
      )
  }
  const sizeBytes = size ? quantityValue(size) : old.spec.sizeBytes
  if (sizeBytes < old.spec.sizeBytes)
    throw new Error(`--size: expected at least the PVC's ${sizeText(old.spec.sizeBytes)}`)
  await replaceablePods(client, old.spec.claim)
  const usage = await measure(held.image.dataPath)
  checkFit(usage, sizeBytes)
  const slot = freeShareSlot((await client.resource(replicatedVolumes).list()).items)
  if (old.spec.share && slot === undefined) throw new Error(`${lacksSlot}: purge one`)
  const successor = successorOf(old, { sizeBytes, contentBytes: usage.bytes }, slot)
  await checkSupport(context, successor.spec)
  await client.resource(replicatedVolumes).create(successor)
}

/** A restored PV can be older than both a move away from a lost node and a conversion. The image's last primary then has the data. */
async function convertingNode(
  context: SourceContext,
  pvNode: string,
  { pvc, volume }: { pvc: string; volume: string },
): Promise<string> {
  const members = context.peers.members().map(({ name }) => name)
  if (pvNode === context.nodeName || members.includes(pvNode) || context.isKnown(pvNode)) return pvNode
  const { reports } = await evidenceFrom(context, { volume }, members)
  const images = reports.filter((report) => report.volume === volume).sort((one, other) => other.epoch - one.epoch)
  const primary = images.find(({ role, wasPrimary }) => wasPrimary || role === 'primary')
  if (primary) return primary.node
  const copy = images.find(({ role }) => role === 'orphan')
  const remedy = copy
    ? `read the copy on ${copy.node} with skein volumes clone ${pvc} --from-orphan ${volume} --to NEW-PVC`
    : 'see skein volumes restore'
  throw new Error(`the volume's node ${pvNode} has left the cluster: ${remedy}`)
}

export async function cancel({ client }: SourceContext, pvc: string): Promise<void> {
  const { bound } = await boundClaim(client, pvc)
  const volumes = client.resource(replicatedVolumes)
  const { old, name } = await conversionNames(client, bound)
  const volume = await volumes.get(name).catch(ignoreNotFound)
  if (volume?.spec.source?.kind !== (old ? 'btrfs' : 'folder')) throw new AdminRefusal(`${pvc} is not being converted`)
  if (volume.status.purged) return
  if (volume.status.populated)
    throw new AdminRefusal(`the data of ${pvc} is copied already, so it is too late to cancel`)
  await volumes.update({ ...volume, status: cancelled(volume.status, Date.now()) })
}

/** Waits for the removal of a cancelled conversion. */
async function runningConversion({ client }: SourceContext, name: string): Promise<ReplicatedVolume | undefined> {
  for (let seconds = 0; seconds < 30; seconds++) {
    const volume = await client.resource(replicatedVolumes).get(name).catch(ignoreNotFound)
    if (!volume?.status.trashedAt) return volume
    await Bun.sleep(1000)
  }
  throw new Error('a cancelled conversion has not been removed yet: see skein volumes list, and try again')
}

async function begin(context: SourceContext, { claim, bound }: BoundClaim, request: FolderRequest): Promise<void> {
  const { client, nodeName, storage, fills } = context
  const name = nameOf(bound)
  const [project] = projectsSharing(name, (await client.resource(persistentvolumes).list()).items)
  if (project)
    throw new Error(`the project ${project} shares ${request.pvc}, which needs a local-path volume: clone it instead`)
  const storageClass = await replicatedClass(context, request.storageClass)
  const path = join(storageOf(bound.spec!.local!.path, storage), name)
  const [folder, named] = await Promise.all([path, bound.spec!.local!.path].map((one) => realpath(one).catch(() => '')))
  // The cluster was restored from a snapshot that is older than a conversion, whose image has the data.
  const image = folder ? undefined : fills.holder?.images.get(name)
  if (image)
    return adopt(
      context,
      volumeFor(claim, withMode(storageClass, image.record.mode), name, nodeName, { kind: 'folder', path }),
      image.record,
      request,
      path,
    )
  if (folder && folderNodeOf(bound) !== nodeName)
    throw new Error(
      `${nodeName} has a folder of ${request.pvc}: first use it with skein volumes promote ${request.pvc} --to ${nodeName}`,
    )
  if (!folder || folder !== named)
    throw new Error(`the folder ${path} is missing on ${nodeName}: see skein volumes list`)
  const evidence = await evidenceFrom(context, { volume: name, folderNode: nodeName }, [nodeName])
  chosen(choose(inventoryOf(evidence), conversionNeed(nodeName)), request.pvc)
  const requestedBytes = quantityValue(requestedSize(claim))
  if (request.size !== undefined && quantityValue(request.size) < requestedBytes)
    throw new Error(`--size: expected at least the PVC's ${requestedSize(claim)}`)
  await replaceablePods(client, referenceTo(claim))
  const usage = await measure(folder)
  const sizeBytes = request.size ? quantityValue(request.size) : defaultSize(requestedBytes, usage)
  checkFit(usage, sizeBytes)
  const volume = await preparedVolume(context, claim, storageClass, name, { kind: 'folder', path })
  const origin = { storageClassName: request.storageClass }
  const spec = { ...volume.spec, sizeBytes, contentBytes: usage.bytes, origin }
  await checkSupport(context, spec)
  await client.resource(replicatedVolumes).create({ ...volume, spec, status: { ...volume.status, provisioning: true } })
}

/** Skips the copy. The fence makes the holder replace the PV's source, as at the end of any conversion. */
async function adopt(
  context: SourceContext,
  volume: ReplicatedVolume,
  record: ImageRecord,
  request: FolderRequest,
  path: string,
): Promise<void> {
  const { client, peers } = context
  const { mode, sizeBytes, claim } = record
  const members = peers.members().map(({ name }) => name)
  const { reports } = await evidenceFrom(context, { volume: record.volume }, members)
  const later = reports.find((report) => report.volume === record.volume && report.epoch > record.epoch)
  if (later)
    throw new Error(
      `${later.node} has a later image of this volume: run skein volumes clone ${request.pvc} --from-orphan ${record.volume} --to NEW-PVC there`,
    )
  if (claim.uid !== volume.spec.claim.uid)
    throw new Error(`the image ${record.volume} belonged to another PVC: see skein volumes clone --from-orphan`)
  if (mode !== volume.spec.mode) throw new Error(`--class: the image of this volume needs a ${mode} class`)
  if (request.size !== undefined)
    throw new Error('--size: the image of this volume keeps its size; enlarge the PVC afterwards')
  await prepareForVolumes(client, request.storageClass)
  await writeFile(fenceOf(path), '', { flush: true })
  chooseFilesystem(volume.spec, record, true)
  const spec = {
    ...volume.spec,
    sizeBytes,
    origin: { storageClassName: request.storageClass },
  }
  await client
    .resource(replicatedVolumes)
    .create({ ...volume, spec, status: { ...volume.status, populated: true, provisioning: true } })
}

async function* forward(
  { peers }: SourceContext,
  node: string,
  request: ConvertRequest,
  signal: AbortSignal,
): AsyncGenerator<FillUpdate> {
  const member = peers.members().find(({ name }) => name === node)
  if (!member)
    throw new Error(
      `the volume's node ${node} is awaited since the restore or recovery: start it, let it rejoin, and try again`,
    )
  try {
    yield* convertStream.ask(peers.tunnels, member.key, request, signal)
  } catch (error) {
    const isStarting = error instanceof UnknownPurposeError
    throw new Error(`${node}: ${isStarting ? 'this node is still starting' : (error as Error).message}`)
  }
}
