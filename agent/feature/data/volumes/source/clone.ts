import { boundSiteOf, siteOf } from '../../../../../api/object/site.ts'
import { timestamp } from '../../../../../api/object/time.ts'
import { type VolumeSource, volumeDriver } from '../../../../../api/object/volume-kind.ts'
import { namespaces, nodes, storageclasses } from '../../../../../api/schema/generated/resources.ts'
import { UnknownPurposeError } from '../../../../../mesh/tunnel/refusal.ts'
import { nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { modeOfClass } from '../../../../control/object/replicated-volume.ts'
import { defaultClass } from '../../../../control/object/volume-match.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import type { FolderOwner } from '../../../../worker/volume/local-path/folder-owner.ts'
import { sizeText } from '../control/objects.ts'
import { boundClaim } from './fill/bound-claim.ts'
import type { SourceContext } from './fill/context.ts'
import { followFill } from './fill/follow.ts'
import { createClaim } from './fill/new-volume.ts'
import { cloneStream } from './fill/peer-rpc.ts'
import type { CloneRequest, FillUpdate } from './fill/rpc.ts'
import { orphanData } from './orphan.ts'

export async function* clone(
  context: SourceContext,
  request: CloneRequest,
  signal: AbortSignal,
): AsyncGenerator<FillUpdate> {
  if (request.orphan !== undefined) return yield* cloneOrphan(context, request.orphan, request, signal)
  const { claim, bound } = await boundClaim(context.client, request.pvc)
  const { csi, accessModes, capacity, storageClassName = '' } = bound.spec!
  if (csi?.driver !== volumeDriver)
    throw new AdminRefusal(`the PVC ${request.pvc} is neither copied nor mirrored: see skein volumes convert`)
  const { to, diverged, storageClass = storageClassName } = request
  const namespace = namespaceOf(claim)
  const version = diverged === undefined ? undefined : await findDiverged(context, nameOf(bound), diverged)
  if (version && (await wouldLeaveSite(context, namespace, version.node)))
    return yield* cloneOn(context, version.node, { ...request, storageClass }, signal)
  const source: VolumeSource = version ? { kind: 'snapshot', ...version } : { kind: 'clone', volume: nameOf(bound) }
  const wanted = {
    namespace,
    name: to,
    accessModes,
    storage: String(capacity?.storage),
    storageClassName: storageClass,
  }
  yield* fillNewClaim(context, wanted, source, signal)
}

/** The pods of a bound namespace run only in its site, so a clone elsewhere would cross the line twice. */
async function wouldLeaveSite({ client, nodeName }: SourceContext, namespace: string, from: string): Promise<boolean> {
  const site = boundSiteOf(await client.resource(namespaces).get(namespace))
  const isInSite = async (node: string) => siteOf(await client.resource(nodes).get(node)) === site
  return site !== undefined && (await isInSite(from)) && !(await isInSite(nodeName))
}

async function* cloneOn(
  { peers }: SourceContext,
  node: string,
  request: CloneRequest,
  signal: AbortSignal,
): AsyncGenerator<FillUpdate> {
  const member = peers.members().find(({ name }) => name === node)
  if (!member) throw new AdminRefusal(`${node} has left the cluster`)
  yield { progress: { step: `cloning on ${node}, so that the data stays in its site` } }
  try {
    yield* cloneStream.ask(peers.tunnels, member.key, request, signal)
  } catch (error) {
    if (!(error instanceof UnknownPurposeError)) throw error
    throw new AdminRefusal(`${node} is still starting: add --node ${node}`)
  }
}

async function* cloneOrphan(
  context: SourceContext,
  image: string,
  request: CloneRequest,
  signal: AbortSignal,
): AsyncGenerator<FillUpdate> {
  const { record, source, copiedAtMs } = await orphanData(context.fills.holder, image, request.pvc)
  if (copiedAtMs !== undefined)
    yield { progress: { step: `using a copy as of ${timestamp(copiedAtMs)}; the former primary's image may be newer` } }
  // The image does not record its class, and a protected volume has the mode `copied` even while it is mirrored.
  const usual = defaultClass((await context.client.resource(storageclasses).list()).items)
  const wanted = {
    namespace: record.claim.namespace,
    name: request.to,
    accessModes: ['ReadWriteOnce'],
    storage: sizeText(record.sizeBytes),
    storageClassName: request.storageClass ?? (usual && modeOfClass(usual) ? nameOf(usual) : record.mode),
  }
  yield* fillNewClaim(context, wanted, source, signal)
}

async function* fillNewClaim(
  context: SourceContext,
  wanted: FolderOwner & { storageClassName: string },
  source: VolumeSource,
  signal: AbortSignal,
): AsyncGenerator<FillUpdate> {
  const volume = await createClaim(context, wanted, source)
  for await (const progress of followFill(context, volume, signal)) yield { progress }
  yield { result: { pvc: `${wanted.namespace}/${wanted.name}`, volume, storageClass: wanted.storageClassName } }
}

/** Asks every node, because a former primary need not be a holder any more. */
async function findDiverged(
  { fills, peers }: SourceContext,
  volume: string,
  version: string,
): Promise<{ volume: string; node: string; snapshot: string }> {
  const results = await Promise.allSettled(peers.members().map(({ name }) => fills.holder?.reports.ask(name)))
  const all = results
    .flatMap((result) => (result.status === 'fulfilled' ? (result.value ?? []) : []))
    // An image that was set aside has the volume's name with a suffix.
    .filter((report) => report.volume.startsWith(volume))
    .flatMap(({ node, diverged = [] }) => diverged.map(({ snapshot }) => ({ volume, node, snapshot })))
  const [found, ...others] = all.filter(({ node, snapshot }) => [snapshot, `${node}/${snapshot}`].includes(version))
  if (found && others.every(({ node }) => node === found.node)) return found
  const names = all.map(({ node, snapshot }) => `${node}/${snapshot}`).join(', ')
  throw new AdminRefusal(
    names ? `--diverged: expected one of ${names}` : 'no reachable node has a diverged version of this volume',
  )
}
