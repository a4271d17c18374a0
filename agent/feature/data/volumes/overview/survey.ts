/** Asks nodes about their volumes when somebody wants to see them. */

import { statusLines } from '../../../../../api/object/health/server-state.ts'
import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { bindMountKindOf } from '../../../../../api/schema/bind-mount.ts'
import { persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { UnknownPurposeError } from '../../../../../mesh/tunnel/refusal.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { inventoryOf, namedNodes } from '../decision/inventory.ts'
import type { HolderReport } from '../holder/report.ts'
import { summarizeTrashedFolder, type VolumeListing } from '../listing.ts'
import { type DeletedSummary, pvcText, type VolumeOverview, type VolumeSummary } from '../shared/summary.ts'
import { servesPvc } from './health.ts'
import { holderNodes, locally, type Sources } from './sources.ts'
import { summarizeFolder, summarizeReplicated, summarizeStored, summarizeTrashedVolume } from './summarize.ts'

const slots = new Semaphore(64)
const otherNodeMs = 3000

/** The volumes of one node, or of all. */
export async function survey(sources: Sources, node?: string): Promise<VolumeOverview> {
  const volumes = sources.holders.volumes().filter((volume) => node === undefined || nodesOf(volume).includes(node))
  const names = new Set(volumes.map(nameOf))
  const stored = (await storedVolumes(sources)).filter(
    (one) => node === undefined || one.primary === node || names.has(one.name),
  )
  return overviewOf(sources, stored, volumes, await askNodes(sources, chosenNodes(sources, node)))
}

/** With the volume's inventory. `name` is that of a PV, or NAMESPACE/PVC. */
export async function describe(sources: Sources, name: string): Promise<VolumeSummary> {
  const everyStored = await storedVolumes(sources)
  const live = sources.holders.volumes().filter(({ status }) => !status.trashedAt)
  const found = new Set([
    ...everyStored.filter((one) => one.name === name || (one.pvc && pvcText(one) === name)).map((one) => one.name),
    ...live.filter((one) => nameOf(one) === name || servesPvc(one, name)).map(nameOf),
  ])
  if (found.size === 0)
    throw new AdminRefusal(
      `there is no volume ${name}: specify NAMESPACE/PVC or the name of a PV; see skein volumes list`,
    )
  if (found.size > 1) throw new AdminRefusal(`${name} matches several volumes: specify one of ${[...found].join(', ')}`)
  const stored = everyStored.filter((one) => found.has(one.name))
  const volumes = live.filter((one) => found.has(nameOf(one)))
  const holders = new Set([...stored.flatMap(({ primary }) => primary ?? []), ...volumes.flatMap(nodesOf)])
  const others = sources.nodeNames().filter((node) => !holders.has(node))
  const [responses, ...strays] = await Promise.all([
    askNodes(sources, [...holders]),
    ...others.map((node) => askOther(sources, node)),
  ])
  const { summaries, silentNodes } = await overviewOf(sources, stored, volumes, responses)
  const summary = summaries[0]!
  const all = [responses, ...strays.filter((one) => one !== undefined)]
  const trash = all.flatMap(({ listing }) => listing.trash)
  const places = inventoryOf({
    volume: summary.name,
    state: summary.mode === 'local-path' ? undefined : volumes[0]?.status,
    folderNode: summary.primary,
    reports: all.flatMap(({ reports }) => reports),
    folders: all.flatMap(({ listing }) => listing.volumes),
    trash,
    possibleHolders: sources.possibleHolders(),
    isAwaited: (node) => (holders.has(node) ? responses.silent.has(node) : !strays[others.indexOf(node)]),
    backup: summary.lastBackup ? { takenAtMs: Date.parse(summary.lastBackup) } : undefined,
  })
  const deleted = deletedOf(trash, sources.holders.volumes()).filter(
    (one) => one.pvc && pvcText(one) === pvcText(summary),
  )
  return {
    ...summary,
    places,
    deleted,
    problems: [...summary.problems, ...silentNodes.map((node) => `${node} does not respond`)],
  }
}

/** A node that the objects do not name may have data all the same. If it does not respond soon, it is left out. */
function askOther(
  { holders, clusterVolumes }: Sources,
  node: string,
): Promise<Pick<Responses, 'reports' | 'listing'> | undefined> {
  const ask = async () => ({ reports: await holders.ask(node), listing: await clusterVolumes.list([node]) })
  return within(otherNodeMs, ask(), () => new Error('late')).catch(() => undefined)
}

export function chosenNodes({ nodeNames, isEdge }: Sources, node: string | undefined): string[] {
  if (node === undefined) return nodeNames()
  if (nodeNames().includes(node) || isEdge(node)) return [node]
  throw new AdminRefusal(`--node ${node}: this cluster has no such node; see kubectl get nodes`)
}

const nodesOf = ({ status }: ReplicatedVolume): string[] => namedNodes(status)

async function storedVolumes({ client }: Sources): Promise<VolumeSummary[]> {
  return (await client.resource(persistentvolumes).list(locally)).items
    .filter((volume) => !bindMountKindOf(volume))
    .map(summarizeStored)
}

interface Responses {
  listing: VolumeListing
  reports: HolderReport[]
  usage: Map<string, Record<string, number | undefined> | undefined>
  silent: Set<string>
}

async function askNodes(sources: Sources, nodes: string[]): Promise<Responses> {
  const responses: Omit<Responses, 'listing'> = { reports: [], usage: new Map(), silent: new Set() }
  const ask = async (node: string) => {
    const failed = (error: unknown): undefined => {
      if (!(error instanceof UnknownPurposeError)) responses.silent.add(node)
    }
    const [reports = [], usage] = await Promise.all([
      sources.holders.ask(node).catch(failed),
      sources.folderUsage(node).catch(failed),
    ])
    responses.reports.push(...reports)
    responses.usage.set(node, usage)
  }
  const [listing] = await Promise.all([
    sources.clusterVolumes.list(nodes),
    ...nodes.filter((node) => !sources.isEdge(node)).map((node) => slots.run(() => ask(node))),
  ])
  for (const { node } of listing.unanswered) responses.silent.add(node)
  return { ...responses, listing }
}

function deletedOf(trash: VolumeListing['trash'], volumes: ReplicatedVolume[]): DeletedSummary[] {
  return [
    ...trash.map(summarizeTrashedFolder),
    ...volumes.filter(({ status }) => status.trashedAt && !status.purged).map(summarizeTrashedVolume),
  ]
}

async function overviewOf(
  sources: Sources,
  stored: VolumeSummary[],
  volumes: ReplicatedVolume[],
  { listing, reports, usage, silent }: Responses,
): Promise<VolumeOverview> {
  const nodeOf = await holderNodes(sources.siteClient ?? sources.client, volumes)
  const folders = new Map(listing.volumes.map((folder) => [`${folder.node}/${folder.volume}`, folder]))
  const summaries = new Map(
    stored.map((one) => {
      const folder = one.primary
        ? folders.get(`${one.primary}/${one.name}`)
        : listing.volumes.find(({ volume }) => volume === one.name)
      const hasImage = reports.some(({ volume, node }) => volume === one.name && node === folder?.node)
      return [one.name, summarizeFolder(one, folder, folder && usage.get(folder.node)?.[folder.name], hasImage)]
    }),
  )
  const reportsOf = Map.groupBy(reports, ({ volume }) => volume)
  for (const volume of volumes.filter(({ status }) => !status.trashedAt)) {
    const name = nameOf(volume)
    summaries.set(name, summarizeReplicated(volume, summaries.get(name), reportsOf.get(name) ?? [], nodeOf))
  }
  for (const { name, status } of (silent.size > 0 && (await sources.nodeDetails?.())) || []) {
    const held = [...summaries.values()].filter(
      ({ primary, copies }) => primary === name || copies.some(({ node }) => node === name),
    )
    if (silent.has(name)) for (const one of held) one.problems = [...one.problems, ...statusLines(name, status)]
  }
  return {
    summaries: [...summaries.values()].sort((a, b) => pvcText(a).localeCompare(pvcText(b))),
    deleted: deletedOf(listing.trash, volumes),
    orphanImages: reports
      .filter(({ role }) => role === 'orphan')
      .map(({ volume, node, capacityBytes, pvc, epoch }) => ({
        name: volume,
        node,
        sizeBytes: capacityBytes,
        pvc,
        epoch,
      })),
    silentNodes: [...silent].sort(),
  }
}
