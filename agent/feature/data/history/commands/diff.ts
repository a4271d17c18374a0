import { printable } from '../../../../../mesh/logger/printable.ts'
import { momentForms, momentOf } from '../model/moment.ts'
import { nameText, type ObjectDiff } from '../shared/kinds.ts'
import { onNode } from './history-command.ts'
import { momentIn } from './log.ts'
import { allNamespacesOption, objectsIn } from './object-arguments.ts'

interface DiffFlags {
  namespace?: string
  selector?: string
  secrets?: boolean
}

export const command = onNode<DiffFlags>({
  description:
    'Status fields are left out. Objects that controllers create for other objects are shown only if you name them.',
  examples: {
    'skein diff "yesterday 14:00" -n shop': 'Show what has changed in a namespace since that time.',
    'skein diff -2h -1h deployment/web -n shop': 'Compare a Deployment between two hours and one hour ago.',
  },
  declare(command) {
    command
      .argument('<from>', momentForms)
      .argument('[to]', 'in the same forms as from (default: now)')
      .argument('[objects...]', 'only these objects, such as deployment/web')
      .option('-n, --namespace <name>', 'only objects in this namespace')
      .addOption(allNamespacesOption())
      .option('-l, --selector <labels>', 'only objects that have these labels now')
      .option('--secrets', 'include the values of Secrets')
      // `-2h` is a time, not a flag.
      .allowUnknownOption()
  },
  async run(flags, [from = '', ...rest], context, history) {
    const { namespace, selector, secrets = false } = flags
    const [next = '', name] = rest
    const isKind = name !== undefined && !name.includes('/') && /^[a-z]/i.test(next) && !momentOf(next, new Date())
    const to = next.includes('/') || isKind ? undefined : rest.shift()
    const moments = { from: momentIn(from), ...(to !== undefined && { to: momentIn(to) }) }
    const request = { ...moments, objects: objectsIn(rest), namespace, selector, secrets }
    let isFirst = true
    for await (const diff of history.diff(request)) {
      const text = context.output === 'json' ? JSON.stringify(diff) : diffText(diff, context.color)
      context.print(context.output === 'json' || isFirst ? text : `\n${text}`)
      isFirst = false
    }
    if (isFirst) context.log.info('no differences')
    return 0
  },
})

const colors: Record<string, string> = { '-': '\x1b[31m', '+': '\x1b[32m' }

/** The object's name, and below it the lines that differ. */
export function diffText({ change, lines, note, ...name }: ObjectDiff, color: boolean): string {
  const head = `${nameText(name)}: ${change}${note ? `; ${note}` : ''}`
  const shown = lines.map((line) => {
    const sign = colors[line[0]!]
    return color && sign ? `${sign}${printable(line)}\x1b[0m` : printable(line)
  })
  return [printable(head), ...shown].join('\n')
}
