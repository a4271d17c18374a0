/** Serves `skein volumes convert`. It only creates the Volume; the holder does the rest, with or without the command. */

import { realpath, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { type ReplicatedVolume, replicatedVolumes, volumeDriver } from '../../../../../api/object/volume-kind.ts'
import { projectsSharing } from '../../../../../api/schema/bind-mount.ts'
import { nodes, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { parseQuantity, quantityValue } from '../../../../../api/schema/quantity.ts'
import { UnknownPurposeError } from '../../../../../mesh/tunnel/refusal.ts'
import { controllerOf, nameOf } from '../../../../control/object/meta.ts'
import { volumeSupportOf } from '../../../../control/object/replicated-volume.ts'
import { classOf, provisionedByAnnotation, requestedSize } from '../../../../control/object/volume-match.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { diskUsage } from '../../../../worker/volume/filesystem/disk-usage.ts'
import { fenceOf } from '../../../../worker/volume/local-path/conversion.ts'
import { storageOf } from '../../../../worker/volume/local-path/node-path.ts'
import { localPathProvisioner } from '../../../../worker/volume/local-path/provisioner.ts'
import { withMode } from '../control/classes.ts'
import { referenceTo, volumeFor } from '../control/objects.ts'
import { prepareForVolumes } from '../control/prepare.ts'
import { choose } from '../decision/choice.ts'
import { inventoryOf } from '../decision/inventory.ts'
import { conversionNeed } from '../decision/needs.ts'
import type { ImageRecord } from '../image/image.ts'
import { type BoundClaim, boundClaim } from '../source/fill/bound-claim.ts'
import type { SourceContext } from '../source/fill/context.ts'
import { followFill } from '../source/fill/follow.ts'
import { chosen, evidenceFrom } from '../source/fill/inventory.ts'
import { checkSupport, preparedVolume, replicatedClass } from '../source/fill/new-volume.ts'
import { convertStream } from '../source/fill/peer-rpc.ts'
import type { ConvertRequest, FillUpdate } from '../source/fill/rpc.ts'
import { cancelled, checkFit, defaultSize } from './decisions.ts'
import { replaceablePods } from './pods.ts'

const measuring = 'measuring the folder'

const nodeOf = ({ spec }: BoundClaim['bound']): string | undefined =>
  spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.[0]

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
    const volume = await context.client.resource(replicatedVolumes).get(nameOf(bound)).catch(ignoreNotFound)
    if (!volume || volume.status.trashedAt) throw error
    yield* beginOrFollow(context, request, signal)
  }
}

async function* beginOrFollow(
  context: SourceContext,
  request: ConvertRequest,
  signal: AbortSignal,
): AsyncGenerator<FillUpdate> {
  const { pvc, storageClass, size } = request
  if (size !== undefined && !parseQuantity(size)) throw new Error('--size: expected a quantity such as 10Gi')
  const { claim, bound } = await boundClaim(context.client, pvc)
  const result = { pvc, volume: nameOf(bound), storageClass }
  if (bound.spec?.csi?.driver === volumeDriver && classOf(bound) === storageClass) return yield { result }
  const pvNode = nodeOf(bound)
  if (bound.metadata?.annotations?.[provisionedByAnnotation] !== localPathProvisioner || !pvNode)
    throw new Error(`only local-path volumes can be converted, and ${pvc} has the class "${classOf(bound)}"`)
  if (controllerOf(claim)?.kind === 'Pod')
    throw new Error(`${pvc} ends with its pod: change the class in the pod's template`)
  const node = await convertingNode(context, pvNode, result)
  if (node !== context.nodeName) return yield* forward(context, node, request, signal)
  const running = await runningConversion(context, result.volume)
  if (!running) {
    yield { progress: { step: measuring } }
    await begin(context, { claim, bound }, request)
  } else if (
    running.spec.origin?.storageClassName !== storageClass ||
    (size && quantityValue(size) !== running.spec.sizeBytes)
  ) {
    throw new Error(`${pvc} is being converted with another class or size: stop that with --cancel first`)
  }
  for await (const progress of followFill(context, result.volume, signal)) yield { progress }
  yield { result }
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
  const volume = await volumes.get(nameOf(bound)).catch(ignoreNotFound)
  if (volume?.spec.source?.kind !== 'folder') throw new AdminRefusal(`${pvc} is not being converted`)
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

async function begin(context: SourceContext, { claim, bound }: BoundClaim, request: ConvertRequest): Promise<void> {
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
  if (folder && nodeOf(bound) !== nodeName)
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
  const usedBytes = await diskUsage(folder)
  const { items } = await client.resource(nodes).list({ resourceVersion: '0' })
  const freeBytes = items.map((node) => volumeSupportOf(node).freeBytes)
  const sizeBytes = request.size ? quantityValue(request.size) : defaultSize(requestedBytes, usedBytes, freeBytes)
  checkFit(usedBytes, sizeBytes)
  const volume = await preparedVolume(context, claim, storageClass, name, { kind: 'folder', path })
  const spec = { ...volume.spec, sizeBytes, origin: { storageClassName: request.storageClass } }
  await checkSupport(context, spec)
  await client.resource(replicatedVolumes).create({ ...volume, spec, status: { ...volume.status, provisioning: true } })
}

/** Skips the copy. The fence makes the holder replace the PV's source, as at the end of any conversion. */
async function adopt(
  context: SourceContext,
  volume: ReplicatedVolume,
  record: ImageRecord,
  request: ConvertRequest,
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
  const spec = { ...volume.spec, sizeBytes, origin: { storageClassName: request.storageClass } }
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
