import { printable } from '../../../../../mesh/logger/printable.ts'
import { onNode } from './history-command.ts'

export const command = onNode<{ namespace?: string }>({
  description:
    'It shows what a pod, workload, PVC, Service, Ingress or node waits for, the root cause, and what to do. Crashes and changes follow, with the users who caused the changes.',
  examples: {
    'skein why pod/web-7f -n shop': 'Show what this pod waits for, or why it was deleted.',
    'skein why ingress/web -n shop': 'Follow this Ingress to the pod, volume or server that fails.',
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
    let wasPresent = false
    for (const sentence of (await history.why({ object, namespace })).sentences) {
      const { text, depth, level = depth, part, revision, lines = [] } = sentence
      if (wasPresent && !part && context.output !== 'json') context.print('\nHistory:')
      wasPresent = part !== undefined
      const line = `${level > 0 ? `${'  '.repeat(level)}because ` : ''}${printable(text)}${revision === undefined ? '' : ` [${revision}]`}`
      const quoted = lines.map((logged) => `\n  | ${printable(logged)}`).join('')
      context.print(context.output === 'json' ? JSON.stringify(sentence) : line + quoted)
    }
    return 0
  },
})
