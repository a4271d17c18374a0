import { printable, printableName } from '../../../../../mesh/logger/printable.ts'
import { CommandError, usageStatus } from '../../../../framework/command.ts'
import { momentForms, momentOf } from '../model/moment.ts'
import type { LogRequest } from '../query/queries.ts'
import type { LoggedOperation, Moment, ShownOperation } from '../shared/kinds.ts'
import { writeRepository } from './git-export.ts'
import { onNode } from './history-command.ts'
import { allNamespacesOption, objectsIn } from './object-arguments.ts'

interface LogFlags {
  namespace?: string
  selector?: string
  author?: string
  since?: string
  before?: string
  limit?: string
  export?: string
  secrets?: boolean
  all?: boolean
  follow?: boolean
}

export const command = onNode<LogFlags>({
  description: 'Each line has a revision, which skein show and skein undo accept.',
  examples: {
    'skein log -n shop': 'List the changes in a namespace.',
    'skein log deployment/web --since 2h': 'List the changes to one object in the last two hours.',
  },
  declare(command) {
    command
      .argument('[objects...]', 'only changes to these objects, such as deployment/web')
      .option('-n, --namespace <name>', 'only changes in this namespace')
      .addOption(allNamespacesOption())
      .option('-l, --selector <labels>', 'only changes to objects that have these labels now')
      .option('--author <name>', 'only changes by this user')
      .option('--since <time>', 'only later changes: a duration such as 2h, or a time such as "yesterday 14:00"')
      .option('--before <revision>', 'only changes before this revision')
      .option('--limit <count>', 'maximum number of lines (default: 100)')
      .option('--follow', 'print oldest first, and keep printing new changes until interrupted')
      .option('--all', 'list each change by a controller, instead of counting it with its cause')
      .option('--export <directory>', 'write the history to a new Git repository (needs a cluster administrator)')
      .option('--secrets', 'with --export: include the values of Secrets')
  },
  async run(flags, objects, context, history) {
    const { namespace, selector, author, since, before, limit, all, follow, secrets = false } = flags
    const scope = { objects: objectsIn(objects), namespace, selector, author, isAll: all }
    const request: LogRequest = {
      ...scope,
      limit: numberOf('--limit', limit ?? '100'),
      ...(since && { sinceMs: sinceMsOf(since) }),
    }
    if (flags.export !== undefined) {
      const [unfit] =
        Object.entries({ author, before, limit, all, follow }).find(([, value]) => value !== undefined) ?? []
      if (unfit) throw new CommandError(`--export writes every change: leave --${unfit} out`, usageStatus)
      const written = await writeRepository(flags.export, history.exported({ ...request, secrets }))
      if (written.missing > 0)
        context.log.warn(`${written.missing} older changes are not on this node: export on one that joined earlier`)
      context.print(
        context.output === 'json' ? JSON.stringify(written) : `${written.commits} commits are in ${flags.export}`,
      )
      return 0
    }
    if (secrets) throw new CommandError('--secrets requires --export: the log shows no values', usageStatus)
    if (before !== undefined) request.before = numberOf('--before', before)
    const print = (one: LoggedOperation) =>
      context.print(context.output === 'json' ? JSON.stringify(one) : operationText(one))
    if (follow) {
      if (before !== undefined) throw new CommandError('--follow cannot be used with --before', usageStatus)
      for await (const one of history.follow(request)) print(one)
      return 0
    }
    const { operations, goOnBefore } = await history.log(request)
    for (const one of operations) print(one)
    if (operations.length === 0 && goOnBefore === undefined)
      context.log.info('no changes were found: the log shows only the objects that you have permission to read')
    if (goOnBefore !== undefined) context.log.info(`for earlier changes: --before ${goOnBefore}`)
    return 0
  },
})

function numberOf(flag: string, text: string): number {
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text)
  throw new CommandError(`${flag} ${text}: expected a number of 1 or more`, usageStatus)
}

function sinceMsOf(text: string): number {
  const moment = momentOf(text, new Date())
  if (moment !== undefined && 'timeMs' in moment) return moment.timeMs
  throw new CommandError(
    `--since ${text}: expected a duration such as 2h, or a time such as "yesterday 14:00"`,
    usageStatus,
  )
}

/** Parses an argument that names a revision or a time. */
export function momentIn(text: string): Moment {
  const moment = momentOf(text, new Date())
  if (moment !== undefined) return moment
  throw new CommandError(`${text}: expected ${momentForms}`, usageStatus)
}

/** One line with the time, revision, user, change, and the number of controller operations that it caused. */
function operationText(operation: LoggedOperation): string {
  const { time, revision, user, message, loops } = operation
  const more = loops === 0 ? '' : ` (and ${loops} by controllers)`
  return printable(
    `${time.slice(0, 19)}Z ${revision} ${printableName(user)}: ${message}${more}${reasonText(operation)}`,
  )
}

/** The Git commit and the author's reason, for the end of a line. */
export function reasonText({ reason, commit }: ShownOperation): string {
  return `${commit ? ` from commit ${commit}` : ''}${reason ? ` "${reason}"` : ''}`
}
