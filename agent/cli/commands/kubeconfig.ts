import { existsSync, fchmodSync, fstatSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseKeyring } from '../../../mesh/identity/keyring.ts'
import { readPrivateFile } from '../../../mesh/identity/private-file.ts'
import {
  daysOf,
  issueKubeconfig,
  type KubeconfigOrder,
  kubeconfigCall,
  serverUrl,
} from '../../feature/access/users/index.ts'
import { addProfileCall } from '../../feature/network/connect/index.ts'
import { needsFullPeer } from '../../framework/admin-rpc.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { CommandError, type CommandModule } from '../../framework/command.ts'
import { assertUnlocked, dataDirectoryAt } from '../../framework/data-directory.ts'
import { readStatus } from '../../framework/status.ts'

interface Flags extends RunningNodeFlags {
  server?: string
  siteServer?: string
  user: string
  group?: string[]
  days: string
}

export const command: CommandModule<Flags> = {
  description:
    'Without --user and --group, the certificate is that of a cluster administrator. If the output goes to a file that everybody can read, its mode is set to 600. The second context, "site", keeps working in a cut-off site, once a namespace is autonomous. Through a profile and without --server, the result is a profile too.',
  examples: {
    'skein kubeconfig > ~/.kube/config': 'Use kubectl on this server as an administrator.',
    'skein kubeconfig --user alice --group developers --days 30 --server https://server-1:6443':
      'Create a kubeconfig for another user on another machine.',
  },
  declare(command) {
    declareDataDirectory(command)
    command
      .option(
        '--server <url>',
        "URL of the API in the kubeconfig (default: that of your own kubeconfig, the node's --api-address, or https://127.0.0.1:6443)",
      )
      .option(
        '--site-server <url>',
        'URL of the API in the context "site" (default: the host of --server or 127.0.0.1, with the node\'s --site-port)',
      )
      .option('--user <name>', 'name of the user', 'admin')
      .option('--group <names...>', 'groups of the user (default: system:masters for admin, none for other users)')
      .option('--days <number>', 'how long the certificate is valid', '365')
  },
  async run(flags, _args, context) {
    const { user, siteServer } = flags
    const groups = flags.group ?? (user === 'admin' ? ['system:masters'] : [])
    const order = {
      user,
      groups,
      siteServer,
      days: daysOf(flags.days),
      server: serverUrl('--server', flags.server, 6443),
    }
    const { text, notes } = await (flags.remote ? fromCluster(flags, order) : fromKeyring(flags, order))
    for (const note of notes) context.log.warn(note)
    if (!hideFromOthers(1)) context.log.warn('every user can read the key in this file: run chmod 600 on it')
    context.print(text.trimEnd())
    return 0
  },
}

/** By default, the new file reaches the cluster in the same way as the caller does. */
async function fromCluster(flags: Flags, order: KubeconfigOrder): ReturnType<typeof issueKubeconfig> {
  const { server, profileNodes } = await flags.remote!.connection()
  if (order.server || !profileNodes) return askNode(flags, kubeconfigCall, { ...order, server: order.server ?? server })
  if (order.siteServer) throw new CommandError('through a profile, --site-server needs --server')
  return askNode(flags, addProfileCall, { user: order.user, groups: order.groups, days: order.days })
}

async function fromKeyring(flags: Flags, order: KubeconfigOrder): ReturnType<typeof issueKubeconfig> {
  const directory = dataDirectoryAt(resolve(flags.dataDir))
  const { root, keyring: path, statusSocket } = directory
  assertUnlocked(root)
  if (existsSync(directory.roster)) throw new CommandError(needsFullPeer)
  const text = await readPrivateFile(path)
  if (text === undefined)
    throw new CommandError(
      `${root} holds no cluster: run skein install, and wait until skein status shows that the node is ready`,
    )
  return issueKubeconfig(
    { directory, keyring: parseKeyring(path, text), status: await readStatus(statusSocket) },
    order,
  )
}

/** A shell creates the file of `>` readable by everybody. Returns false if the file is still that way. */
export function hideFromOthers(descriptor: number): boolean {
  const stat = fstatSync(descriptor)
  if (!stat.isFile() || (stat.mode & 0o004) === 0) return true
  try {
    fchmodSync(descriptor, 0o600)
    return true
  } catch {
    // The file belongs to another user, or its file system has no modes.
    return false
  }
}
