import { CommandError, usageStatus } from '../../../framework/command.ts'
import { onNode } from './history-command.ts'
import { declareReversalFlags, type ReversalFlags, runReversal } from './reversal.ts'
import { revisionIn } from './show.ts'

export const command = onNode<ReversalFlags & { last?: boolean; command?: boolean }>({
  declare(command) {
    command
      .argument('[revision]', 'of the change: skein log shows them')
      .option('--command', 'with all that the same run of kubectl changed')
      .option('--last', "the last command: on a node any person's, through kubectl your own")
      .option('-n, --namespace <name>', 'with --last: the last that changed something in this namespace')
    declareReversalFlags(command)
  },
  run(flags, [revision], context, history) {
    const { last = false, command } = flags
    if (last === (revision !== undefined))
      throw new CommandError('name either a revision that skein log shows, or --last', usageStatus)
    return runReversal(
      revision === undefined ? { last } : { revision: revisionIn(revision), command },
      flags,
      context,
      history,
    )
  },
})
