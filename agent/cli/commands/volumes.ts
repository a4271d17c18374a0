import { basename } from 'node:path'
import { choice } from '../../framework/command/choice.ts'
import { CommandError, type CommandModule, usageStatus } from '../../framework/command/command.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import type { VolumeFolder } from '../../worker/volume/local-path/folder-report.ts'

interface VolumesFlags extends RunningNodeFlags {
  pvc?: string
}

export const command: CommandModule<VolumesFlags> = {
  declare(command) {
    command
      .addArgument(choice('action', ['list', 'manifest']))
      .argument('[folder]', 'manifest: a folder that no PV refers to')
      .option('--pvc <namespace/name>', 'manifest: the PVC that gets the folder (default: the one that had it)')
    declareDataDirectory(command)
  },
  async run(flags, [action, folder], context) {
    if (action === 'manifest') {
      if (!folder) throw new CommandError('name the folder: skein volumes manifest FOLDER', usageStatus)
      const list = await askNode(flags, 'volumes-manifest', { folder: basename(folder), pvc: flags.pvc })
      context.print(JSON.stringify(list, undefined, context.output === 'json' ? undefined : 2))
      return 0
    }
    if ((folder ?? flags.pvc) !== undefined) {
      throw new CommandError('skein volumes list takes no folder and no --pvc', usageStatus)
    }
    const { folders } = await askNode<{ folders: VolumeFolder[] }>(flags, 'volumes-list')
    const rows = folders.map(({ path, state, owner }) => [
      path,
      state,
      owner ? `${owner.namespace}/${owner.name}` : '-',
    ])
    const text = rows.length === 0 ? 'this node has no volume folders' : tableText(['FOLDER', 'STATE', 'PVC'], rows)
    context.print(context.output === 'json' ? JSON.stringify({ folders }) : text)
    return 0
  },
}
