import { printResult } from '../../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory } from '../../../../framework/command/running-node.ts'
import { CommandError, type CommandModule } from '../../../../framework/command.ts'
import { reportText } from '../check/text.ts'
import { type AllFlags, previewAll, runAll } from './all-command.ts'
import { type Protection, planProtectionCall } from './rpc.ts'
import { begin, progressOf, settled } from './steps.ts'

type Flags = AllFlags & { all?: boolean }

export const command: CommandModule<Flags> = {
  description:
    'It keeps the namespace in its site, gives each volume a replica and automatic failover, and shows what each failure will cost. ' +
    'Converting a local-path volume, or turning a copy into a mirror, restarts its pods once. The node continues if the command is interrupted. ' +
    'The exit status is 1 if a PVC or workload stays unprotected.',
  examples: {
    'skein protect --all': 'Protect the existing and all future namespaces of a cluster on one network.',
    'skein protect tills': 'Show the plan and the cost of each failure, and ask before any change.',
    'skein protect tills --site shop': 'Protect a namespace that has no pods yet.',
  },
  declare(command) {
    declareDataDirectory(command)
    command
      .argument('[namespace]', 'namespace of the application')
      .option(
        '--all',
        'protect all namespaces, also future ones, except kube-* and those labelled skein.local/protect=false',
      )
      .option('--off', 'with --all: stop protecting new namespaces; the existing ones stay protected')
      .option('--site <name>', 'site of the namespace (default: where its pods and volumes are)')
  },
  async preview(flags, [namespace = ''], context) {
    if (isForAll(flags, namespace)) return previewAll(flags, context)
    const plan = await askNode(flags, planProtectionCall, { namespace, site: flags.site })
    if (context.output === 'text') context.print(`With ${namespace} protected:\n\n${outlookText(plan)}\n`)
    return plan.steps
  },
  async run(flags, [namespace = ''], context) {
    if (isForAll(flags, namespace)) return runAll(flags, context)
    const progress = progressOf(context)
    const { site, steps } = await begin(flags, { namespace, site: flags.site }, progress)
    const { notes, report, unprotected } = await settled(flags, { namespace }, progress)
    const ok = unprotected.length === 0
    const result = { ok, namespace, site, steps, unprotected, notes, report }
    printResult(
      context,
      result,
      `${namespace} is ${ok ? '' : 'not fully '}protected in the site ${site}\n\n${outlookText(result)}`,
    )
    return ok ? 0 : 1
  },
}

function isForAll({ all = false, off, site }: Flags, namespace: string): boolean {
  if (all === (namespace !== '')) throw new CommandError('name either a namespace or --all', 2)
  if (off && (!all || site)) throw new CommandError('--off works only as skein protect --all --off', 2)
  return all
}

const outlookText = ({ report, notes, unprotected }: Pick<Protection, 'report' | 'notes' | 'unprotected'>): string =>
  [reportText(report), '', ...notes, ...unprotected.map((line) => `Not protected: ${line}`)].join('\n')
