import { momentForms } from '../model/moment.ts'
import { onNode } from './history-command.ts'
import { momentIn } from './log.ts'
import { declareReversalFlags, type ReversalFlags, runReversal } from './reversal.ts'

export const command = onNode<ReversalFlags & { to: string }>({
  description:
    'On a terminal, the command shows the changes and asks before it applies them. A deleted PVC gets its data back while its volume is in the trash. The files in an existing volume are not changed.',
  examples: {
    'skein restore --to "tuesday 14:00" -n shop': 'Restore a whole namespace.',
    'skein restore --to -2h deployment/web -n shop --dry-run': 'Show what restoring one object would change.',
  },
  declare(command) {
    command
      .argument('[objects...]', 'only these objects, such as deployment/web')
      .requiredOption('--to <time>', momentForms)
      .option(
        '-n, --namespace <name>',
        'namespace of the objects; if no object is named, the whole namespace is restored',
      )
    declareReversalFlags(command)
  },
  run: (flags, objects, context, history) => runReversal({ to: momentIn(flags.to), objects }, flags, context, history),
})
