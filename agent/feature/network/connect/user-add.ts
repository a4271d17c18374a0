import { basename } from 'node:path'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import type { Subcommand } from '../../../framework/command.ts'
import { daysOf } from '../../access/users/index.ts'
import { dateOf, saveProfile } from './command.ts'
import { addUserCall } from './protocol/rpc.ts'

const add: Subcommand<
  RunningNodeFlags & { role: string; namespace?: string; out?: string; days: string; force?: boolean }
> = {
  name: 'add',
  summary: 'give a user a role, and a file that reaches the cluster from anywhere',
  description:
    'The file is a profile, as from skein connect add. Run the command again for another machine or another role.',
  examples: {
    'skein user add alice --role cluster-admin': 'Add an administrator, and write alice.kubeconfig.',
    'skein user add olga --role operator':
      'Let olga drain and restart nodes and take backups, without access to Secrets.',
    'skein user add bob --role edit -n shop': 'Let bob run applications in one namespace.',
  },
  declare(command) {
    command
      .argument('<name>', 'name of the user')
      .option(
        '--role <name>',
        'viewer, operator or cluster-admin for the fleet; view, edit or admin for a namespace; or another role',
        'view',
      )
      .option('-n, --namespace <name>', 'grant the role only in this namespace (default: in the whole cluster)')
      .option('--force', 'grant even a role that amounts to root')
      .option('--out <file>', 'the file to create (default: NAME.kubeconfig)')
      .option('--days <number>', 'how long the file is valid', '365')
  },
  async run(flags, [user = ''], context) {
    const { role, namespace, out: file = `${user.replace(/[^\p{L}\d@.-]/gu, '_')}.kubeconfig` } = flags
    const request = { user, role, namespace, force: flags.force, days: daysOf(flags.days) }
    const { id, expiresMs } = await saveProfile(flags, context, file, () => askNode(flags, addUserCall, request))
    const lines = [
      `Added ${user} with the role ${role} in ${namespace ? `the namespace ${namespace}` : 'the whole cluster'}.`,
      `${file} holds private keys, and is valid until ${dateOf(expiresMs)}. Copy it to the user's machine, and run there:`,
      `  skein login ${basename(file)}`,
    ]
    return printResult(context, { id, user, role, namespace, expiresMs, file }, lines.join('\n'))
  },
}

export const subcommands = [add]
