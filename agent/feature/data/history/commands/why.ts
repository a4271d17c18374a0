import { printable } from '../../../../../mesh/logger/printable.ts'
import { onNode } from './history-command.ts'

export const command = onNode<{ namespace?: string }>({
  description: 'The explanation follows the changes by controllers back to the user who caused them.',
  examples: {
    'skein why pod/web-7f -n shop': 'Explain why this pod was created, changed or deleted.',
  },
  declare(command) {
    command
      .argument('<object>', 'object such as pod/web-7f; it can be a deleted object')
      .argument('[name]', 'its name, if the first argument is only a kind')
      .option('-n, --namespace <name>', 'namespace of the object')
  },
  async run({ namespace }, [first = '', name], context, history) {
    const object = name ? `${first}/${name}` : first
    for (const sentence of (await history.why({ object, namespace })).sentences) {
      const { text, depth, revision } = sentence
      const line = `${depth > 0 ? '  because ' : ''}${printable(text)}${revision === undefined ? '' : ` [${revision}]`}`
      context.print(context.output === 'json' ? JSON.stringify(sentence) : line)
    }
    return 0
  },
})
