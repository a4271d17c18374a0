import { momentForms } from '../model/moment.ts'
import { onNode } from './history-command.ts'
import { momentIn } from './log.ts'
import { declareReversalFlags, type ReversalFlags, runReversal } from './reversal.ts'

export const command = onNode<ReversalFlags & { to: string }>({
  declare(command) {
    command
      .argument('[objects...]', 'only these, such as deployment/web')
      .requiredOption('--to <time>', momentForms)
      .option('-n, --namespace <name>', 'of the objects; without any, all that is in it')
    declareReversalFlags(command)
  },
  run: (flags, objects, context, history) => runReversal({ to: momentIn(flags.to), objects }, flags, context, history),
})
