import { printable } from '../../../../../mesh/logger/printable.ts'
import { onNode } from './history-command.ts'

export const command = onNode<{ namespace?: string }>({
  description:
    'The explanation follows the changes by controllers back to the user who caused them. It includes the last lines of crashed containers, and why a node went down.',
  examples: {
    'skein why pod/web-7f -n shop': 'Explain why this pod was created, changed or deleted.',
    'skein why deployment/web -n shop': 'Show the last crashes of its pods, including deleted pods.',
    'skein why node/shop-2': 'Show why this server or its agent went down.',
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
      const { text, depth, revision, lines = [] } = sentence
      const line = `${depth > 0 ? '  because ' : ''}${printable(text)}${revision === undefined ? '' : ` [${revision}]`}`
      const quoted = lines.map((logged) => `\n  | ${printable(logged)}`).join('')
      context.print(context.output === 'json' ? JSON.stringify(sentence) : line + quoted)
    }
    return 0
  },
})
