import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { CommandGroup, Subcommand } from '../../../framework/command.ts'
import { exposedCredentialsCall } from './protocol/rpc.ts'

const secrets: Subcommand<RunningNodeFlags> = {
  name: 'secrets',
  summary: 'list the Secrets and service accounts that each edge node can use',
  examples: { 'skein edge secrets': 'Show what the theft of each edge node would expose.' },
  async run(flags, _args, context) {
    const exposed = await askNode(flags, exposedCredentialsCall)
    const rows = exposed.map(({ node, kind, namespace, name, pods }) => [node, kind, namespace, name, pods.join(' ')])
    const text =
      rows.length > 0
        ? tableText(['NODE', 'KIND', 'NAMESPACE', 'NAME', 'PODS'], rows)
        : 'No edge node can use a Secret or a service account.'
    return printResult(context, exposed, text)
  },
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [secrets] }
