import { createInterface } from 'node:readline/promises'
import { askNode, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { CommandError, type Subcommand } from '../../../framework/command.ts'
import type { Loss } from '../decision/promote.ts'
import { type PromotionPlan, promoteVolumeCall } from '../rpc.ts'
import { periodText } from '../shared/text.ts'
import { timeText } from './text.ts'

type Flags = RunningNodeFlags & { to?: string; force?: boolean; yes?: boolean; dryRun?: boolean }

export const promote: Subcommand<Flags> = {
  name: 'promote',
  summary: 'fail a replicated volume over to a copy or its mirror',
  description:
    'Shows which writes are lost, and asks for confirmation. To move a volume off a running node without loss, drain that node instead.',
  examples: {
    'skein volumes promote shop/data': 'Continue with the newest copy after the primary has died.',
    'skein volumes promote shop/data --to s2 --dry-run': 'Only show what would be lost.',
  },
  declare(command) {
    command
      .argument('<volume>', 'NAMESPACE/PVC, or the name of a PV')
      .option('--to <node>', 'the new primary (default: the node with the newest data)')
      .option('--force', 'continue although the primary is running, or a mirrored volume may lose acknowledged writes')
      .option('--dry-run', 'only show what would be lost')
      .option('-y, --yes', 'do not ask for confirmation')
  },
  async run(flags, [volume = ''], context) {
    const request = { volume, to: flags.to, force: flags.force }
    const plan = await askNode(flags, promoteVolumeCall, request)
    const isJson = context.output === 'json'
    if (!isJson) context.print(planText(plan))
    if (!flags.dryRun) {
      if (plan.isPrimaryRunning && !flags.force)
        throw new CommandError(
          `${plan.from} is running: kubectl drain ${plan.from} moves the volume without loss. To promote anyway, add --force`,
        )
      if (!flags.yes && (isJson || !(await confirms(`Promote ${plan.to}? [y/N] `))))
        throw new CommandError('nothing was changed: to promote, answer y or add --yes')
      await askNode(flags, promoteVolumeCall, { ...request, to: plan.to, digest: plan.digest })
    }
    const outcome = flags.dryRun ? 'nothing was changed (dry run)' : `${plan.to} is now the primary`
    context.print(isJson ? JSON.stringify({ ...plan, promoted: !flags.dryRun }) : outcome)
    return 0
  },
}

export function planText({ from, to, volumes, isAlone }: PromotionPlan): string {
  if (isAlone)
    return [
      `${to} will write to ${volumes.map(({ pvc }) => pvc).join(', ')} without waiting for the other server or for quorum.`,
      ...(from === to ? [] : [`${to} lacks whatever ${from} has written since they were last connected.`]),
      'Make sure that the other server is off. Otherwise both may write, and one of the two versions is set aside as diverged.',
    ].join('\n')
  const lines = [
    `The primary changes from ${from} to ${to}.`,
    ...volumes.map(({ pvc, loss }) => `${pvc} loses ${lossText(loss, from)}.`),
  ]
  if (volumes.some(({ loss }) => loss.kind !== 'nothing'))
    lines.push(`If ${from} returns with its data, it keeps those writes as a separate version.`)
  return lines.join('\n')
}

function lossText(loss: Loss, from: string): string {
  if (loss.kind === 'nothing') return 'no acknowledged write'
  if (loss.kind === 'since-fencing') return 'all writes since its mirror became outdated'
  const bound =
    loss.lagSeconds === undefined
      ? ''
      : ` (at most ${periodText(loss.lagSeconds)} of writes until the last contact with ${from})`
  return `all writes after ${timeText(new Date(loss.takenAtMs).toISOString())}${bound}`
}

async function confirms(prompt: string): Promise<boolean> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr, prompt })
  try {
    terminal.prompt()
    // Unlike `question`, the iterator also finishes at the end of the input.
    const { value = '' } = await terminal[Symbol.asyncIterator]().next()
    return /^y(es)?$/i.test(value.trim())
  } finally {
    terminal.close()
  }
}
