import { printable } from '../../../../mesh/logger/printable.ts'
import { viewpoint } from '../../../framework/command/long-command.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { CommandGroup, Subcommand } from '../../../framework/command.ts'
import { applyManifestCall, listManifestsCall } from './rpc.ts'

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: "list a node's manifest files and whether they are applied",
  examples: { 'skein manifests list': 'Show the state of each file, and any errors.' },
  async run(flags, _args, context) {
    const { print, output } = context
    const { directory, files } = await askNode(await viewpoint(flags, context), listManifestsCall, {})
    const rows = files.map(({ file, state, node = '-', time = '-' }) => [file, state, node, time])
    const notes = files.flatMap(({ file, reason, orphans = [] }) => [
      ...(reason ? [`${file}: ${reason}`] : []),
      ...orphans.map((object) => `${file}: ${object} was removed from the file and still exists`),
    ])
    if (output === 'json') print(JSON.stringify({ directory, files }))
    else if (files.length === 0) print(`there are no manifests in ${directory}`)
    else
      print(
        [tableText(['FILE', 'STATE', 'FROM NODE', 'CHANGED'], rows), '', ...notes.map(printable)].join('\n').trimEnd(),
      )
    return 0
  },
}

const apply: Subcommand<RunningNodeFlags> = {
  name: 'apply',
  needsNode: true,
  summary: "apply a node's version of a file, even if it is unchanged or held",
  examples: { 'skein manifests apply shop.yaml': 'Replace the version that another node applied.' },
  declare(command) {
    command.argument('<file>', 'a file as skein manifests list shows it, or its absolute path on the node')
  },
  async run(flags, [file = ''], { print, output }) {
    const status = await askNode(flags, applyManifestCall, { file })
    print(output === 'json' ? JSON.stringify(status) : `applied ${status.file}`)
    return 0
  },
}

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [list, apply],
  defaultSubcommand: 'list',
}
