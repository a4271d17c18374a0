import { pinned } from '../../../framework/command/long-command.ts'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import { CommandError, type CommandModule, usageStatus } from '../../../framework/command.ts'
import { usageCall } from './rpc.ts'
import { measures, valueText } from './shared/series.ts'

export const command: CommandModule<RunningNodeFlags & { node?: string; namespace?: string }> = {
  description: 'Values are five-minute averages. The dashboard shows them as graphs.',
  examples: {
    'skein usage': 'Show the usage of this server.',
    'skein usage --namespace shop': "Show the usage of a namespace's pods on all nodes.",
  },
  declare(command) {
    declareDataDirectory(command)
    command.option('--node <name>', 'another node').option('-n, --namespace <name>', 'the pods of this namespace')
  },
  async run(flags, _args, context) {
    const { node, namespace } = flags
    if (node !== undefined && namespace !== undefined)
      throw new CommandError('give either --node or --namespace', usageStatus)
    const entry = flags.remote && (node ?? namespace) === undefined ? await pinned(flags) : undefined
    const usage = await askNode(entry ?? flags, usageCall, { node, namespace })
    if (entry)
      context.log.info(
        usage.namespace
          ? `this is the usage of the namespace ${usage.namespace}`
          : `this is the view of ${entry.remote.node}: choose another node with --node`,
      )
    const rows = measures.flatMap((name) => {
      const values = usage.values[name]
      if (!values || name.endsWith('Capacity')) return []
      const average = values.reduce((sum, value) => sum + value) / values.length
      return [[name, ...[values.at(-1)!, average, Math.max(...values)].map((value) => valueText(name, value))]]
    })
    const table = rows.length > 0 ? tableText(['RESOURCE', 'LAST', 'AVERAGE', 'PEAK'], rows) : 'no usage to show'
    const note = `\nnodes that are unreachable or starting, and are not included: ${usage.missingNodes}`
    return printResult(context, usage, usage.missingNodes > 0 ? table + note : table)
  },
}
