/** Finds what `undelete` and `purge` refer to, among folders and replicated volumes. Refuses rather than guess. */
import { holdersOf, type ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { AdminRefusal, type RequestOf } from '../../../../framework/admin-rpc.ts'
import { purgeVolume, undeleteVolume } from '../control/trash.ts'
import { claimText, findTrashed } from '../listing.ts'
import type { Purged, purgeDivergedCall, purgeOrphanCall, purgeVolumeCall, undeleteVolumeCall } from '../rpc.ts'
import { pvcOf } from './health.ts'
import { locally, type Sources } from './sources.ts'
import { chosenNodes, describe } from './survey.ts'

interface Found {
  id: string
  node: string
  replicated?: ReplicatedVolume
}

const failedOn = (node: string) => (error: Error) => {
  throw new AdminRefusal(`node ${node}: ${error.message}`)
}

export async function undelete(
  sources: Sources,
  request: RequestOf<typeof undeleteVolumeCall>,
): Promise<{ id: string; node: string; pvc: string }> {
  const { id, node, replicated } = await findDeleted(sources, request)
  if (replicated) return { id, node, pvc: await undeleteVolume(sources.client, id, request.pvc) }
  const { pvc } = await sources.clusterVolumes.undelete(node, { id, pvc: request.pvc }).catch(failedOn(node))
  return { id, node, pvc }
}

export async function purge(sources: Sources, request: RequestOf<typeof purgeVolumeCall>): Promise<Purged> {
  const { id, node, replicated } = await findDeleted(sources, request)
  if (replicated) await purgeVolume(sources.client, id)
  else await sources.clusterVolumes.purge(node, { id }).catch(failedOn(node))
  return { id, node, nodes: replicated && holdersOf(replicated.status) }
}

export async function purgeOrphan(
  sources: Sources,
  { volume, node }: RequestOf<typeof purgeOrphanCall>,
): Promise<Purged> {
  chosenNodes(sources, node)
  await sources.holders.purge(node, volume).catch(failedOn(node))
  return { id: volume, node }
}

export async function purgeDiverged(
  sources: Sources,
  { volume, snapshot, node }: RequestOf<typeof purgeDivergedCall>,
): Promise<Purged> {
  const { name, diverged } = await describe(sources, volume)
  const nodes = diverged
    .filter((one) => one.snapshot === snapshot && (node ?? one.node) === one.node)
    .map((one) => one.node)
  const [first] = nodes
  if (!first) throw new AdminRefusal(`no responding node has the version ${snapshot}: see skein volumes show ${volume}`)
  if (nodes.length > 1) throw new AdminRefusal(`${nodes.join(' and ')} have this version: choose one with --node`)
  await sources.holders.purge(first, name, snapshot).catch(failedOn(first))
  return { id: name, node: first }
}

async function findDeleted(
  sources: Sources,
  { volume: name, node }: RequestOf<typeof purgeVolumeCall>,
): Promise<Found> {
  const nodes = chosenNodes(sources, node)
  const volumes = await deletedVolumes(sources, name)
  const [first] = volumes
  const found = first && { id: nameOf(first), node: first.status.primary, replicated: first }
  if (found?.id === name && node === undefined) return found
  const listing = await sources.clusterVolumes.list(nodes)
  const folders = listing.trash.filter((one) => one.id === name || claimText(one) === name)
  if (!found || (node !== undefined && folders.length > 0)) return findTrashed(listing, name)
  if (node !== undefined)
    throw new AdminRefusal(`${name} is a replicated volume, which belongs to no single node: omit --node`)
  // The folder that a conversion has left behind is an earlier version of the same volume.
  const others = folders.filter(({ id }) => id !== `${found.id}-local`)
  const choices = [...volumes.map(nameOf), ...others.map((one) => `${one.id} --node ${one.node}`)]
  if (choices.length > 1)
    throw new AdminRefusal(`${name} matches several deleted volumes: specify one of ${choices.join(', ')}`)
  if (listing.unanswered.length > 0)
    throw new AdminRefusal(
      `a node that does not respond may also have a deleted volume of ${name}: specify ${found.id}`,
    )
  return found
}

/** Includes retained volumes, which are released or have no PV. */
async function deletedVolumes({ holders, client }: Sources, name: string): Promise<ReplicatedVolume[]> {
  const named = holders.volumes().filter((one) => !one.status.purged && (nameOf(one) === name || pvcOf(one) === name))
  if (named.length === 0) return []
  const { items } = await client.resource(persistentvolumes).list(locally)
  const inUse = new Set(
    items.filter(({ status }) => status?.phase !== 'Released').map(({ metadata }) => metadata?.name),
  )
  return named.filter((one) => one.status.trashedAt || !(one.status.provisioning || inUse.has(nameOf(one))))
}
