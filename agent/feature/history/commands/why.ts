import { onNode } from './history-command.ts'
import { plain } from './log.ts'

export const command = onNode<{ namespace?: string }>({
  declare(command) {
    command
      .argument('<object>', 'such as pod/web-7f; also one that is gone')
      .option('-n, --namespace <name>', 'of the object')
  },
  async run({ namespace }, [object = ''], context, history) {
    for (const sentence of (await history.why({ object, namespace })).sentences) {
      const { text, depth, revision } = sentence
      const line = `${depth > 0 ? '  because ' : ''}${plain(text)}${revision === undefined ? '' : ` [${revision}]`}`
      context.print(context.output === 'json' ? JSON.stringify(sentence) : line)
    }
    return 0
  },
})
