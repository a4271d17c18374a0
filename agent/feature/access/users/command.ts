import type { Command } from 'commander'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { CommandError, type CommandGroup, type Subcommand, usageStatus } from '../../../framework/command.ts'
import { admitCall, listCall, revokeCall, type Target } from './rpc.ts'
import { certificateTable, overviewText, paragraphs, revokedText, targetText } from './text.ts'

type TargetFlags = RunningNodeFlags & { id?: string }

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: 'list client certificates and revoked users',
  examples: { 'skein user list': 'Show who has a kubeconfig.' },
  async run(flags, _args, context) {
    const overview = await askNode(flags, listCall)
    return printResult(context, overview, overviewText(overview))
  },
}

const revoke: Subcommand<TargetFlags> = {
  name: 'revoke',
  aliases: ['remove'],
  summary: 'end the access of a user or of one certificate, including open sessions',
  examples: {
    'skein user revoke alice': "Refuse all of alice's certificates and OIDC tokens.",
    'skein user revoke --id 3f9c1a7be204': 'Refuse one certificate, such as that of a lost laptop.',
  },
  declare: declareTarget,
  async run(flags, [name], context) {
    const target = targetOf(name, flags.id)
    const revoked = await askNode(flags, revokeCall, target)
    return printResult(context, revoked, revokedText(target, revoked))
  },
}

const admit: Subcommand<TargetFlags> = {
  name: 'admit',
  summary: 'undo a revocation or suspension, or record an unrecorded certificate',
  examples: { 'skein user admit alice': 'Accept alice again. Certificates that were revoked by ID stay revoked.' },
  declare: declareTarget,
  async run(flags, [name], context) {
    const target = targetOf(name, flags.id)
    const admitted = await askNode(flags, admitCall, target)
    return printResult(
      context,
      admitted,
      paragraphs(`Admitted ${targetText(target)}.`, certificateTable(admitted.certificates)),
    )
  },
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [list, revoke, admit] }

function declareTarget(command: Command): void {
  command
    .argument('[name]', 'the user, as kubectl auth whoami shows it')
    .option('--id <id>', 'one certificate, by its ID in skein user list')
}

function targetOf(name: string | undefined, id: string | undefined): Target {
  if ((name === undefined) === (id === undefined))
    throw new CommandError("give either a user's name or --id: skein user list shows both", usageStatus)
  return { name, id }
}
