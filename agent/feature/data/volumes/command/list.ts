import { pinned } from '../../../../framework/command/long-command.ts'
import { printResult } from '../../../../framework/command/print-result.ts'
import { RemoteCallError } from '../../../../framework/command/remote-call.ts'
import { askNode, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { tableText } from '../../../../framework/command/table-text.ts'
import { type CommandContext, CommandError, type Subcommand } from '../../../../framework/command.ts'
import { listVolumesCall } from '../../../../worker/rpc.ts'
import type { VolumeFolder } from '../../../../worker/volume/local-path/folder-report.ts'
import { claimText, summarizeTrashedFolder, unansweredLines, type VolumeListing } from '../listing.ts'
import { listClusterVolumesCall, overviewCall } from '../rpc.ts'
import { pvcText, type VolumeOverview } from '../shared/summary.ts'
import { bytesText, copyText, remainingText, usageText } from '../shared/text.ts'
import { paragraphs, timeText, titledTable } from './text.ts'

export const list: Subcommand<RunningNodeFlags & { node?: string; namespace?: string }> = {
  name: 'list',
  summary: 'list the volumes with their usage, copies and last backup, orphaned folders, and the trash',
  examples: { 'skein volumes list': 'Check the copies, and find deleted and orphaned volumes.' },
  declare(command) {
    command.option('--node <name>', 'ask only this node (default: all full peers)')
    command.option('-n, --namespace <namespace>', 'list only the volumes of this namespace')
  },
  async run(given, _args, context) {
    const { node, namespace } = given
    const isShown = (claim?: { namespace: string }) => namespace === undefined || claim?.namespace === namespace
    const flags = given.remote ? await pinned(given) : given
    const ofNode = await askNode(flags, listVolumesCall).catch((error: unknown) => {
      if (!(error instanceof RemoteCallError && error.code === 403 && node === undefined)) throw error
    })
    if (!ofNode) return listOwnNamespace(given, context)
    const folders = ofNode.folders.filter(({ owner }) => isShown(owner))
    // A node that is still starting serves only its own folders.
    const without =
      (what: string) =>
      (error: unknown): undefined => {
        if (!(error instanceof CommandError)) throw error
        context.log.warn(`${what} cannot be listed`, { error: error.message })
      }
    const requests = [askNode(flags, listClusterVolumesCall, { node }), askNode(flags, overviewCall, { node })] as const
    await Promise.allSettled(requests)
    const listing = await (node === undefined
      ? requests[0].catch(without('the other nodes and the trash'))
      : requests[0])
    const overview = listing && (await requests[1].catch(without('usage and copies')))
    if (listing) {
      listing.volumes = listing.volumes.filter(({ owner }) => isShown(owner))
      listing.trash = listing.trash.filter(({ owner }) => isShown(owner))
    }
    if (overview && namespace !== undefined) {
      overview.summaries = overview.summaries.filter(isShown)
      overview.deleted = overview.deleted.filter(isShown)
      overview.orphanImages = []
    }
    const rows = folders
      .filter((folder) => node !== undefined || !isSummarized(folder, overview))
      .map((folder) => [folder.path, folder.state, claimText(folder)])
    const none =
      namespace !== undefined || overview?.summaries.length
        ? ''
        : `${flags.remote?.node ?? 'this node'} has no volume folders`
    const title = flags.remote ? `On ${flags.remote.node}:\n` : ''
    const own = rows.length === 0 ? none : title + tableText(['FOLDER', 'STATE', 'PVC'], rows)
    const text = paragraphs([
      node === undefined || node === listing?.self ? own : '',
      ...(listing ? clusterSections(listing, overview) : []),
    ])
    context.print(
      context.output === 'json'
        ? JSON.stringify({ folders, ...listing, ...overview })
        : text ||
            (namespace === undefined ? `node ${node} has no volume folders` : `no volume was found in ${namespace}`),
    )
    return 0
  },
}

/** For a user who may not see the nodes' folders. The node limits its response to the user's namespace. */
async function listOwnNamespace(flags: RunningNodeFlags, context: CommandContext): Promise<number> {
  const overview = await askNode(flags, overviewCall)
  const unanswered = overview.silentNodes.map((node) => ({
    node,
    reason: 'unreachable' as const,
    message: 'it does not respond',
  }))
  const listing = { volumes: [], trash: [], unanswered, self: '' }
  const text = paragraphs(clusterSections(listing, overview)) || 'no volume was found in the namespace'
  return printResult(context, { folders: [], ...listing, ...overview }, text)
}

/** A folder that is in use already has its row in the table of volumes. */
const isSummarized = ({ state, volume, name }: Omit<VolumeFolder, 'path'>, overview?: VolumeOverview): boolean =>
  state === 'used' && Boolean(overview?.summaries.some((one) => one.name === (volume ?? name)))

export function clusterSections(listing: VolumeListing & { self: string }, overview?: VolumeOverview): string[] {
  const { summaries = [], orphanImages = [], deleted = listing.trash.map(summarizeTrashedFolder) } = overview ?? {}
  const others = listing.volumes
    .filter((one) => one.node !== listing.self && !isSummarized(one, overview))
    .map((one) => [one.name, one.node, one.state, claimText(one)])
  const volumes = summaries.map((one) => [
    one.pvc ? pvcText(one) : one.name,
    one.storageClass || one.mode,
    one.movingTo ? `${one.state} (to ${one.movingTo})` : one.state,
    usageText(one),
    one.primary ?? '-',
    one.copies.map(copyText).join(', ') || '-',
    timeText(one.lastBackup),
  ])
  const trash = deleted.map((one) => [
    one.name,
    one.nodes.join(','),
    pvcText(one),
    timeText(one.deletedAt),
    remainingText(one.remainingMs),
  ])
  const orphans = orphanImages.map((one) => [
    one.name,
    one.node,
    bytesText(one.sizeBytes),
    one.pvc ?? '-',
    String(one.epoch),
  ])
  const problems = [...new Set(summaries.flatMap((one) => one.problems))].map((line) => `! ${line}`)
  return [
    titledTable('On other nodes:', ['VOLUME', 'NODE', 'STATE', 'PVC'], others),
    titledTable('Volumes:', ['PVC', 'CLASS', 'STATE', 'USED', 'PRIMARY', 'COPIES', 'LAST BACKUP'], volumes),
    titledTable('In the trash:', ['VOLUME', 'NODE', 'PVC', 'DELETED', 'EXPIRES IN'], trash),
    titledTable('Orphaned images (a higher epoch is newer):', ['VOLUME', 'NODE', 'SIZE', 'PVC', 'EPOCH'], orphans),
    [...problems, ...unansweredLines(listing)].join('\n'),
  ]
}
