import { sizeText } from '../../../../api/schema/size-text.ts'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { CommandGroup, Subcommand } from '../../../framework/command.ts'
import { overviewCall } from './rpc.ts'
import { writtenText } from './shared/overview.ts'

const status: Subcommand<RunningNodeFlags> = {
  name: 'status',
  summary: "show each node's disk space and writes",
  examples: { 'skein storage-format status': 'Show how much each node stores and writes.' },
  async run(flags, _arguments, context) {
    const overview = await askNode(flags, overviewCall)
    const rows = overview.nodes.map((each) => [
      each.node,
      each.state,
      sizeText(each.logBytes),
      sizeText(each.viewBytes),
      writtenText(each),
    ])
    return printResult(context, overview, tableText(['NODE', 'STATE', 'LOG', 'VIEW', 'WRITTEN'], rows))
  },
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [status] }
