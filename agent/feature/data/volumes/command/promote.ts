import { confirm } from '../../../../framework/command/confirmation.ts'
import { askNode, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { declareConfirmation } from '../../../../framework/command/standard-flags.ts'
import { CommandError, type Subcommand } from '../../../../framework/command.ts'
import { promoteVolumeCall } from '../rpc.ts'
import { planText, runningPrimaryText } from '../shared/promotion.ts'

type Flags = RunningNodeFlags & { to?: string; force?: boolean; yes?: boolean; dryRun?: boolean }

export const promote: Subcommand<Flags> = {
  name: 'promote',
  summary: 'fail a replicated volume over to a copy or its mirror',
  description:
    'Shows which writes are lost, and asks for confirmation. To move a volume off a running node without loss, drain that node instead. For a local-path volume, it points the PV at a folder of the volume on the node --to.',
  examples: {
    'skein volumes promote shop/data': 'Continue with the newest copy after the primary has died.',
    'skein volumes promote shop/data --to s2 --dry-run': 'Only show what would be lost.',
    'skein volumes promote shop/data --to s1 --force': 'Let the primary s1 continue without waiting for newer data.',
  },
  declare(command) {
    command
      .argument('<volume>', 'NAMESPACE/PVC, or the name of a PV')
      .option('--to <node>', 'the new primary (default: the node with the newest data)')
      .option('--force', 'continue although the primary is running, or a mirrored volume may lose acknowledged writes')
    declareConfirmation(command)
  },
  async run(flags, [volume = ''], context) {
    const request = { volume, to: flags.to, force: flags.force }
    const plan = await askNode(flags, promoteVolumeCall, request)
    const isJson = context.output === 'json'
    if (!isJson) context.print(planText(plan))
    if (!flags.dryRun) {
      if (plan.isPrimaryRunning && !flags.force)
        throw new CommandError(`${runningPrimaryText(plan)} To promote anyway, add --force`)
      if (!flags.yes && isJson) throw new CommandError('nothing was changed: to promote, answer y or add --yes')
      if (!flags.yes) await confirm(flags, `Promote ${plan.to}?`)
      await askNode(flags, promoteVolumeCall, { ...request, to: plan.to, digest: plan.digest })
    }
    const outcome = flags.dryRun ? 'nothing was changed (dry run)' : `${plan.to} is now the primary`
    context.print(isJson ? JSON.stringify({ ...plan, promoted: !flags.dryRun }) : outcome)
    return 0
  },
}
