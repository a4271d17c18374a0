import { printable, printableName } from '../../../../../mesh/logger/printable.ts'
import { CommandError, usageStatus } from '../../../../framework/command.ts'
import type { ShownOperation } from '../shared/kinds.ts'
import { diffText } from './diff.ts'
import { onNode } from './history-command.ts'
import { reasonText } from './log.ts'

interface ShowFlags {
  secrets?: boolean
}

export const command = onNode<ShowFlags>({
  description: 'The output says who made the change, and has a diff for each object that it changed.',
  examples: {
    'skein show 48213': 'Show the change with this revision.',
  },
  declare(command) {
    command
      .argument('<revision>', 'revision of the change, as skein log shows it')
      .option('--secrets', 'include the values of Secrets')
  },
  async run(flags, [revision = ''], context, history) {
    for await (const told of history.show({ revision: revisionIn(revision), secrets: flags.secrets === true })) {
      if (context.output === 'json') context.print(JSON.stringify(told))
      else context.print('lines' in told ? `\n${diffText(told, context.color)}` : operationText(told))
    }
    return 0
  },
})

export function revisionIn(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw new CommandError(`${text}: expected a revision, a number that skein log shows`, usageStatus)
}

function operationText(operation: ShownOperation): string {
  const { revision, time, user, node, message, cause, tool } = operation
  const why = cause === undefined ? '' : `, because of revision ${cause}`
  const head = printable(`revision ${revision}, ${time}, ${printableName(user)} through ${node}: ${message}${why}`)
  const said = printable(`${tool ? `with ${tool}` : ''}${reasonText(operation)}`).trim()
  return said === '' ? head : `${head}\n${said}`
}
