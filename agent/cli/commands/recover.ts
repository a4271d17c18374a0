import { createInterface } from 'node:readline/promises'
import { assertNoQuorum } from '../../cluster/recovery/recover.ts'
import { type RecoveryPreview, recoverCall, recoveryPreviewCall } from '../../cluster/recovery/rpc.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { CommandError, type CommandModule, usageStatus } from '../../framework/command.ts'

interface RecoverFlags extends RunningNodeFlags {
  fromThisNode?: boolean
  clusterName?: string
}

export const command: CommandModule<RecoverFlags> = {
  needsNode: true,
  description:
    'Use this only if most voters will never return. Writes that this node has not received are lost, and all other nodes must rejoin. The command shows what would happen and asks for confirmation. The recovery takes place when you restart the node.',
  examples: { 'skein recover --from-this-node': "Continue the cluster from this node's data." },
  declare(command) {
    declareDataDirectory(command)
    command
      .option('--from-this-node', "required: confirms that the cluster continues from this node's data alone")
      .option('--cluster-name <name>', 'name of the cluster, to confirm without a prompt')
  },
  async run(flags, _args, context) {
    if (flags.fromThisNode !== true) {
      throw new CommandError(
        'give --from-this-node to confirm that the cluster continues from the data of this node alone',
        usageStatus,
      )
    }
    // Without quorum, another node may have no link to this node.
    await flags.remote?.reconnect?.({ preferred: flags.remote.node })
    const outlook = await askNode(flags, recoveryPreviewCall)
    assertNoQuorum(outlook)
    context.print(warning(outlook))
    const clusterName = flags.clusterName ?? (await askForName())
    await askNode(flags, recoverCall, { clusterName })
    const restart = flags.remote ? `skein node restart ${flags.remote.node}` : 'systemctl restart skein'
    context.print(
      `the recovery runs at the next start of this node: restart it now (${restart}). The recovery is cancelled if quorum returns before the restart, or after one hour`,
    )
    return 0
  },
}

function warning({ clusterName, voters, revision }: RecoveryPreview): string {
  const gone = voters.filter(({ answers }) => !answers).map(({ name }) => name)
  return [
    `cluster ${clusterName}: ${voters.length - gone.length} of ${voters.length} voters are reachable; unreachable: ${gone.join(', ')}`,
    `The cluster would continue from this node's data: revision ${revision}, and any later entries in its log.`,
    'Acknowledged writes that this node never received will be lost. The change history is reset, and existing watches end.',
    "This node's current state is kept beside the new state.",
    'The other nodes are refused until you admit them with skein node admit, or they join with a token.',
  ].join('\n')
}

async function askForName(): Promise<string> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  try {
    terminal.setPrompt('Type the name of the cluster to continue: ')
    terminal.prompt()
    // Unlike `question`, the iterator also finishes at the end of the input.
    const { value = '' } = await terminal[Symbol.asyncIterator]().next()
    const name = value.trim()
    if (name === '') throw new CommandError("cancelled: to confirm, type the cluster's name or give --cluster-name")
    return name
  } finally {
    terminal.close()
  }
}
