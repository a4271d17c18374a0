import { sizeText } from '../../../../api/schema/size-text.ts'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { CommandGroup, Subcommand } from '../../../framework/command.ts'
import { overviewCall, switchCall } from './rpc.ts'
import { summaryOf, writtenText } from './shared/overview.ts'

const status: Subcommand<RunningNodeFlags> = {
  name: 'status',
  summary: "show the format, each node's disk usage, and the nodes that hold the switch back",
  examples: { 'skein storage-format status': 'Show the format, and how much each node stores and writes.' },
  async run(flags, _arguments, context) {
    const overview = await askNode(flags, overviewCall)
    const rows = overview.nodes.map((each) => [
      each.node,
      each.state,
      sizeText(each.logBytes),
      sizeText(each.viewBytes),
      writtenText(each),
    ])
    const table = tableText(['NODE', 'STATE', 'LOG', 'VIEW', 'WRITTEN'], rows)
    return printResult(context, overview, `${summaryOf(overview)}\n\n${table}`)
  },
}

const switchFormat: Subcommand<RunningNodeFlags & { ignoreUnreachable?: boolean }> = {
  name: 'switch',
  summary: 'take a backup, then switch the cluster to the compact format; this prevents a downgrade',
  examples: { 'skein storage-format switch': 'Switch after you have upgraded every node by hand.' },
  declare(command) {
    command.option('--ignore-unreachable', 'do not wait for nodes that are offline; they need this release to return')
  },
  async preview(flags) {
    const { nodes } = await askNode(flags, overviewCall)
    return nodes.map(({ node, state }) => `prevent a downgrade of ${node} (${state})`)
  },
  async run(flags, _arguments, context) {
    const result = await askNode(flags, switchCall, { ignoresUnreachable: flags.ignoreUnreachable })
    const text = result.snapshot
      ? `Took backup ${result.snapshot}. Only a restore can now bring back the previous release.\nThe cluster now uses the compact storage format.`
      : 'The cluster already uses the compact storage format.'
    return printResult(context, result, text)
  },
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [status, switchFormat] }
