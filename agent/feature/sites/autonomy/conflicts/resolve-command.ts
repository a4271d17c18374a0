import { Option } from 'commander'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import type { CommandModule } from '../../../../framework/command.ts'
import type { Side } from '../shared/conflict-kind.ts'
import { resolveCall } from './rpc.ts'

export const command: CommandModule<RunningNodeFlags & { keep: Side; dryRun?: boolean }> = {
  description: '"skein conflicts" lists the conflicts, and shows what keeping the site\'s version would change.',
  examples: {
    'skein resolve NAME --keep site': "Apply the site's change to the whole cluster.",
    'skein resolve NAME --keep main': "Discard the site's change.",
  },
  declare(command) {
    command
      .argument('<name>', 'name of the conflict')
      .addOption(new Option('--keep <side>', 'the version that stays').choices(['site', 'main']).makeOptionMandatory())
      .option('--dry-run', 'check that the change would be accepted, and change nothing')
    declareDataDirectory(command)
  },
  async run(flags, [name = ''], context) {
    const { keep, dryRun = false } = flags
    const { warnings, ...status } = await askNode(flags, resolveCall, { name, keepsSite: keep === 'site', dryRun })
    for (const warning of warnings) context.log.warn(warning)
    const text = dryRun ? `This would ${status.message}.` : `Revision ${status.revision}: ${status.message}.`
    context.print(context.output === 'json' ? JSON.stringify(status) : text)
    return 0
  },
}
