import { printable } from '../../../../mesh/logger/printable.ts'
import { declareDataDirectory, nodeItems, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { parseTime, timeForms } from '../../../framework/command/time.ts'
import { type CommandContext, CommandError, type CommandModule, usageStatus } from '../../../framework/command.ts'
import { logSearchCall } from './rpc.ts'
import {
  defaultTailLines,
  type LogBatch,
  type LogLine,
  maxTailLines,
  reportsGap,
  sourceText,
  timeText,
} from './shared/results.ts'

interface Flags extends RunningNodeFlags {
  namespace?: string
  container?: string
  grep?: string
  since?: string
  until?: string
  tail?: string
  follow?: boolean
}

export const command: CommandModule<Flags> = {
  description:
    'Prints the newest matching lines of all nodes, oldest first, including those of pods that were deleted in the last seven days. ' +
    'Warnings name the nodes whose lines are missing, and the exit status is then 1.',
  examples: {
    'skein logs deployment/web -n shop --since 2h --grep timeout': 'Find timeouts, also from before the last rollout.',
    'skein logs -n shop --follow --tail 0': "Follow all of a namespace's pods, including those that start later.",
  },
  declare(command) {
    declareDataDirectory(command)
    command
      .argument('[workload]', 'KIND/NAME, or the name of a workload or a pod (default: all pods of the namespace)')
      .option('-n, --namespace <name>', 'the namespace (default: that of the context, or "default")')
      .option('-c, --container <name>', 'only this container')
      .option('--grep <text>', 'only lines that contain this plain text; the case of A to Z is ignored')
      .option('--since <time>', `only later lines: ${timeForms}`)
      .option('--until <time>', 'only earlier lines')
      .option('--tail <lines>', `this many lines, at most ${maxTailLines} (default: ${defaultTailLines})`)
      .option('-f, --follow', 'keep printing new lines until interrupted')
  },
  async run(flags, [workload], context) {
    const { container, grep: text, follow } = flags
    if (flags.tail !== undefined && !/^\d{1,9}$/.test(flags.tail))
      throw new CommandError(`--tail ${flags.tail}: expected a number`, usageStatus)
    const tail = flags.tail === undefined ? undefined : Number(flags.tail)
    const [sinceUs, untilUs] = [timeUsOf('--since', flags.since), timeUsOf('--until', flags.until)]
    const namespace = flags.namespace ?? (await flags.remote?.connection())?.namespace ?? 'default'
    const request = { namespace, workload, container, text, sinceUs, untilUs, tail, follow }
    let hasGap = false
    for await (const batch of nodeItems(flags, logSearchCall, request)) {
      const isRead = await printLines(batch.lines.map(context.output === 'json' ? jsonLine : textLine))
      if (!isRead) break
      printNotices(tail === 0 ? { ...batch, earlierUntilUs: undefined } : batch, context)
      hasGap ||= batch.notices.some(reportsGap)
    }
    return hasGap ? 1 : 0
  },
}

function timeUsOf(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const timeMs = parseTime(text, new Date())
  if (timeMs === undefined) throw new CommandError(`${flag} ${text}: expected ${timeForms}`, usageStatus)
  // The printed times have microseconds.
  return timeMs * 1000 + Number(/:\d\d\.\d{3}(\d{3})/.exec(text)?.[1] ?? 0)
}

/** Resolves to false if the reader has gone, as `head` does. `context.print` would hide that, and the command would follow forever. */
async function printLines(lines: string[]): Promise<boolean> {
  if (lines.length === 0) return true
  const error = await new Promise<NodeJS.ErrnoException | null | undefined>((done) =>
    process.stdout.once('error', done).write(`${lines.join('\n')}\n`, (failure) => {
      if (!failure) process.stdout.off('error', done)
      done(failure)
    }),
  )
  if (error && error.code !== 'EPIPE') throw error
  return !error
}

function printNotices({ notices, earlierUntilUs }: LogBatch, context: CommandContext): void {
  const until = earlierUntilUs === undefined ? undefined : timeText(earlierUntilUs)
  const limit = `the limit of lines or bytes was reached: for earlier lines, use --until ${until}`
  for (const notice of [...notices, ...(until ? [{ reason: 'size-limit', until, text: limit }] : [])]) {
    if (context.output === 'json') context.print(JSON.stringify({ notice }))
    else context.log.warn(printable(notice.text))
  }
}

const jsonLine = ({ timeUs, ...fields }: LogLine): string => JSON.stringify({ time: timeText(timeUs), ...fields })

/** Applications often log what strangers sent them, so no control character reaches the terminal. */
const textLine = (line: LogLine): string =>
  `${timeText(line.timeUs)} ${sourceText(line)} ${Bun.stripANSI(line.text)}`.split('\t').map(printable).join('\t')
