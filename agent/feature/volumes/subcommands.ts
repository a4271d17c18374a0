import type { Command } from 'commander'
import { askNode, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import { CommandError, type Subcommand } from '../../framework/command.ts'
import { listVolumesCall } from '../../worker/rpc.ts'
import { claimText, unansweredLines, type VolumeListing } from './listing.ts'
import { listClusterVolumesCall, purgeVolumeCall, undeleteVolumeCall } from './rpc.ts'

type Flags = RunningNodeFlags & { node?: string }

export const list: Subcommand<Flags> = {
  name: 'list',
  summary: "list this node's volume folders, the volumes of the other nodes, and the trash",
  examples: { 'skein volumes list': 'Find deleted volumes, and orphaned folders, which no PV refers to.' },
  declare(command) {
    command.option('--node <name>', 'ask only this node (default: all nodes)')
  },
  async run(flags, _args, context) {
    const { node } = flags
    const { folders } = await askNode(flags, listVolumesCall)
    const listing = await askNode(flags, listClusterVolumesCall, { node }).catch((error: unknown) => {
      if (node !== undefined || !(error instanceof CommandError)) throw error
      // The running node may be of an older release than this command.
      context.log.warn('the other nodes and the trash cannot be listed', { error: error.message })
      return undefined
    })
    const rows = folders.map((folder) => [folder.path, folder.state, claimText(folder)])
    const own = rows.length === 0 ? 'this node has no volume folders' : tableText(['FOLDER', 'STATE', 'PVC'], rows)
    const sections = [
      node === undefined || node === listing?.self ? own : '',
      ...(listing ? clusterSections(listing) : []),
    ]
    const text = sections.filter(Boolean).join('\n\n') || `node ${node} has no volume folders`
    context.print(context.output === 'json' ? JSON.stringify({ folders, ...listing }) : text)
    return 0
  },
}

function clusterSections(listing: VolumeListing & { self: string }): string[] {
  const table = (title: string, heads: string[], rows: string[][]) =>
    rows.length === 0 ? '' : `${title}\n${tableText(heads, rows)}`
  const others = listing.volumes
    .filter(({ node }) => node !== listing.self)
    .map((one) => [one.name, one.node, one.state, claimText(one)])
  const deleted = listing.trash.map((one) => {
    const hours = Math.round(one.remainingMs / 3_600_000)
    return [
      one.id,
      one.node,
      claimText(one),
      one.deletedAt ? `${one.deletedAt.slice(0, 19)}Z` : '-',
      `${Math.floor(hours / 24)}d${hours % 24}h`,
    ]
  })
  return [
    table('On other nodes:', ['VOLUME', 'NODE', 'STATE', 'PVC'], others),
    table('In the trash:', ['VOLUME', 'NODE', 'PVC', 'DELETED', 'EXPIRES IN'], deleted),
    unansweredLines(listing).join('\n'),
  ]
}

function declareTrashed(command: Command): void {
  command
    .argument('<volume>', 'a volume in the trash, by its name or as NAMESPACE/PVC')
    .option('--node <name>', 'look only in the trash of this node (default: all nodes)')
}

export const undelete: Subcommand<Flags & { pvc?: string }> = {
  name: 'undelete',
  summary: 'bring a deleted volume back from the trash, with a PV and a PVC',
  examples: {
    'skein volumes undelete shop/data': 'Create the deleted PVC again, with its data.',
    'skein volumes undelete pvc-5d41402a --pvc shop/old-data': 'Give the data to a new PVC.',
  },
  declare(command) {
    declareTrashed(command)
    command.option('--pvc <namespace/name>', 'the PVC that gets the volume (default: the PVC that had it)')
  },
  async run(flags, [volume = ''], context) {
    const result = await askNode(flags, undeleteVolumeCall, { volume, node: flags.node, pvc: flags.pvc })
    const text = `volume ${result.id} on node ${result.node} is restored as PVC ${result.pvc}`
    context.print(context.output === 'json' ? JSON.stringify(result) : text)
    return 0
  },
}

export const purge: Subcommand<Flags> = {
  name: 'purge',
  summary: 'permanently delete a volume that is in the trash',
  examples: { 'skein volumes purge shop/data': 'Delete the data of a deleted PVC now.' },
  declare: declareTrashed,
  async run(flags, [volume = ''], context) {
    const result = await askNode(flags, purgeVolumeCall, { volume, node: flags.node })
    const text = `volume ${result.id} on node ${result.node} is permanently deleted`
    context.print(context.output === 'json' ? JSON.stringify(result) : text)
    return 0
  },
}
