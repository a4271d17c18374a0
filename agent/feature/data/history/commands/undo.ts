import { CommandError, usageStatus } from '../../../../framework/command.ts'
import { onNode } from './history-command.ts'
import { declareReversalFlags, type ReversalFlags, runReversal } from './reversal.ts'
import { revisionIn } from './show.ts'

export const command = onNode<ReversalFlags & { last?: boolean; command?: boolean }>({
  description: 'On a terminal, the command shows the changes and asks before it applies them.',
  examples: {
    'skein undo 48213': 'Revert the change with this revision.',
    'skein undo --last -n shop --dry-run': 'Show what reverting the last command in a namespace would change.',
  },
  declare(command) {
    command
      .argument('[revision]', 'revision of the change, as skein log shows it')
      .option('--command', 'also revert the other changes of the same kubectl command')
      .option('--last', "revert the last command: any user's on a node, your own through kubectl")
      .option('-n, --namespace <name>', 'with --last: the last command that changed something in this namespace')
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
