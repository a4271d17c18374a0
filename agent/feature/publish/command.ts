import { choice } from '../../framework/command/choice.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import type { CommandModule } from '../../framework/command.ts'
import type { PublishedList, PublishedState } from './rpc.ts'

interface Flags extends RunningNodeFlags {
  namespace: string
}

export const command: CommandModule<Flags> = {
  declare(command) {
    command
      .addArgument(choice('action', ['add', 'remove', 'list', 'key']))
      .argument('[object]', 'ingress/NAME or service/NAME')
      .argument('[as...]', 'add: host names, or ports such as 2222:22 (default: all that it has)')
      .option('-n, --namespace <name>', 'of the object', 'default')
    declareDataDirectory(command)
  },
  async run(flags, [action, object, ...words], context) {
    const print = (value: unknown, text: string) =>
      context.print(context.output === 'json' ? JSON.stringify(value, undefined, 2) : text)
    if (action === 'add' || action === 'remove') {
      const as = action === 'add' ? words.join() || 'true' : undefined
      const state = await askNode<PublishedState>(flags, 'publish-set', { object, namespace: flags.namespace, as })
      print(state, `${state.object}: ${plain(state.status)}`)
      return action === 'add' && !state.isReached ? 1 : 0
    }
    const { key, published } = await askNode<PublishedList>(flags, 'publish-list')
    const rows = published.map((one) => [one.namespace, one.object, plain(one.status)])
    if (action === 'key') print({ key }, key)
    else
      print(published, rows.length === 0 ? 'nothing is published' : tableText(['NAMESPACE', 'OBJECT', 'STATE'], rows))
    return 0
  },
}

/** Whoever may change the object may have written it. */
const plain = (text: string): string => text.replace(/\p{Cc}/gu, ' ')
