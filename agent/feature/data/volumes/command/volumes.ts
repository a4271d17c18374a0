import { basename } from 'node:path'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { CommandError, type CommandGroup, type Subcommand, usageStatus } from '../../../../framework/command.ts'
import { volumeManifestCall } from '../../../../worker/rpc.ts'
import { sourceSubcommands } from '../source/subcommands.ts'
import { describe } from './describe.ts'
import { list } from './list.ts'
import { promote } from './promote.ts'
import { purge, undelete } from './trash.ts'

const manifest: Subcommand<RunningNodeFlags & { pvc?: string }> = {
  name: 'manifest',
  needsNode: true,
  summary: 'print a PV and a PVC that make an orphaned folder usable again',
  examples: {
    'skein volumes manifest pvc-5d41402a | kubectl create -f -': 'Give the folder back to the PVC that had it.',
    'skein volumes manifest pvc-5d41402a --pvc shop/data': 'Print a manifest that gives the folder to another PVC.',
  },
  declare(command) {
    command
      .argument('<folder>', 'an orphaned folder, as skein volumes list shows it')
      .option('--pvc <namespace/name>', 'the PVC that gets the folder (default: the PVC that had it)')
  },
  async run(flags, [folder], context) {
    if (!folder) throw new CommandError('name the folder: skein volumes manifest FOLDER', usageStatus)
    const objects = await askNode(flags, volumeManifestCall, { folder: basename(folder), pvc: flags.pvc })
    context.print(JSON.stringify(objects, undefined, context.output === 'json' ? undefined : 2))
    return 0
  },
}

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [list, describe, promote, undelete, purge, manifest, ...sourceSubcommands],
}
