import { protectedClassName } from '../../../../../api/object/volume-kind.ts'
import { backoffMs } from '../../../../../mesh/clock/backoff.ts'
import { printResult } from '../../../../framework/command/print-result.ts'
import {
  askNode,
  declareDataDirectory,
  nodeItems,
  type RunningNodeFlags,
} from '../../../../framework/command/running-node.ts'
import { CommandError, type CommandModule } from '../../../../framework/command.ts'
import { convertCall } from '../../../data/volumes/index.ts'
import { reportText } from '../check/text.ts'
import { type Protection, planProtectionCall, protectCall } from './rpc.ts'

type Flags = RunningNodeFlags & { site?: string }
type Progress = (line: string) => void

const patienceMs = 600_000

export const command: CommandModule<Flags> = {
  description:
    'It keeps the namespace in its site, gives each volume a replica and automatic failover, and shows what each failure will cost. ' +
    'Converting a local-path volume, or turning a copy into a mirror, restarts its pods once. The node continues if the command is interrupted. ' +
    'The exit status is 1 if a PVC or workload stays unprotected.',
  examples: {
    'skein protect tills': 'Show the plan and the cost of each failure, and ask before any change.',
    'skein protect tills --site shop': 'Protect a namespace that has no pods yet.',
  },
  declare(command) {
    declareDataDirectory(command)
    command
      .argument('<namespace>', 'namespace of the application')
      .option('--site <name>', 'site of the namespace (default: where its pods and volumes are)')
  },
  async preview(flags, [namespace = ''], context) {
    const plan = await askNode(flags, planProtectionCall, { namespace, site: flags.site })
    if (context.output === 'text') context.print(`With ${namespace} protected:\n\n${outlookText(plan)}\n`)
    return plan.steps
  },
  async run(flags, [namespace = ''], context) {
    let printed = ''
    const progress: Progress = (line) => {
      if (context.output === 'text' && line !== printed) context.print(line)
      printed = line
    }
    const { site, steps, conversions } = await askNode(flags, protectCall, { namespace, site: flags.site })
    for (const step of steps) progress(`- ${step}`)
    for (const pvc of conversions) await convert(flags, pvc, progress)
    const { notes, report, unprotected = [] } = await settled(flags, namespace, progress)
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

const outlookText = ({
  report,
  notes,
  unprotected = [],
}: Pick<Protection, 'report' | 'notes' | 'unprotected'>): string =>
  [reportText(report), '', ...notes, ...unprotected.map((line) => `Not protected: ${line}`)].join('\n')

/** Follows the node's conversion, or starts it if the node has not. */
async function convert(flags: Flags, pvc: string, progress: Progress): Promise<void> {
  try {
    for await (const update of nodeItems(flags, convertCall, { pvc, storageClass: protectedClassName })) {
      if (update.result) return
      if (update.progress) progress(`${pvc}: ${update.progress.step}`)
    }
  } catch (error) {
    throw new CommandError(
      `skein volumes convert ${pvc} --class ${protectedClassName} failed: ${(error as Error).message}. Then run skein protect again`,
    )
  }
  throw new CommandError(`the node stopped during the conversion of ${pvc}: run skein protect again`)
}

async function settled(flags: Flags, namespace: string, progress: Progress): Promise<Protection> {
  const deadlineMs = performance.now() + patienceMs
  for (let attempt = 0; ; attempt++) {
    const plan = await askNode(flags, planProtectionCall, { namespace })
    if (plan.awaited.length === 0) return plan
    if (plan.steps.length > (plan.mirrors?.length ?? 0))
      throw new CommandError(`${namespace} has changed meanwhile: run skein protect again`)
    const waiting = `waiting for ${plan.awaited.join(', ')}`
    if (performance.now() > deadlineMs)
      throw new CommandError(`still ${waiting} after 10 minutes: see skein health, and run skein protect again`)
    progress(waiting)
    await Bun.sleep(backoffMs({ firstMs: 1000, maxMs: 5000 }, attempt))
  }
}
