import { existsSync, fchmodSync, fstatSync } from 'node:fs'
import { isIPv6 } from 'node:net'
import { resolve } from 'node:path'
import { parseKeyring } from '../../../mesh/identity/keyring.ts'
import { readPrivateFile } from '../../../mesh/identity/private-file.ts'
import { createKubeconfig } from '../../cluster/certificate/kubeconfig.ts'
import { recordIssued } from '../../feature/access/users/index.ts'
import { defaultSitePort } from '../../feature/sites/autonomy/feature.ts'
import { needsFullPeer } from '../../framework/admin-rpc.ts'
import { CommandError, type CommandModule, usageStatus } from '../../framework/command.ts'
import { assertUnlocked, dataDirectoryAt, defaultDataDirectory } from '../../framework/data-directory.ts'
import { readStatus } from '../../framework/status.ts'

interface Flags {
  dataDir: string
  server?: string
  siteServer?: string
  user: string
  group?: string[]
  days: string
}

export const command: CommandModule<Flags> = {
  description:
    'Without --user and --group, the certificate is that of a cluster administrator. If the output goes to a file that everybody can read, its mode is set to 600. The second context, "site", keeps working in a cut-off site, once a namespace is autonomous.',
  examples: {
    'skein kubeconfig > ~/.kube/config': 'Use kubectl on this server as an administrator.',
    'skein kubeconfig --user alice --group developers --days 30 --server https://server-1:6443':
      'Create a kubeconfig for another user on another machine.',
  },
  declare(command) {
    command
      .option('--data-dir <directory>', "the node's data directory", defaultDataDirectory)
      .option(
        '--server <url>',
        "URL of the API in the kubeconfig (default: the node's --api-address, or https://127.0.0.1:6443)",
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
    const days = Number(flags.days)
    if (!(days > 0 && days <= 3650)) throw new CommandError('--days must be a number from 1 to 3650', usageStatus)
    const givenServer = serverUrl('--server', flags.server, 6443)
    const directory = dataDirectoryAt(resolve(flags.dataDir))
    const { root, keyring: path, statusSocket } = directory
    assertUnlocked(root)
    if (existsSync(directory.roster)) throw new CommandError(needsFullPeer)
    const text = await readPrivateFile(path)
    if (text === undefined)
      throw new CommandError(
        `${root} holds no cluster: run skein install, and wait until skein status shows that the node is ready`,
      )
    const { authority, clusterName } = parseKeyring(path, text)
    const status = await readStatus(statusSocket)
    const server = givenServer ?? `https://${status?.apiAddresses?.[0] ?? '127.0.0.1:6443'}`
    // A virtual IP is not the default here: it forwards only the port of the main API.
    const siteHost = URL.parse(givenServer ?? '')?.hostname || '127.0.0.1'
    const sitePort = status?.autonomy?.port ?? defaultSitePort
    const siteServer = serverUrl('--site-server', flags.siteServer, sitePort) ?? `https://${siteHost}:${sitePort}`
    const nowMs = Date.parse(status?.clusterTime ?? new Date().toISOString())
    const groups = flags.group ?? (flags.user === 'admin' ? ['system:masters'] : [])
    const lifetimeMs = days * 24 * 3600_000
    const request = { authority, clusterName, server, siteServer, user: flags.user, groups, nowMs, lifetimeMs }
    if (!hideFromOthers(1)) context.log.warn('every user can read the key in this file: run chmod 600 on it')
    const record = (pem: string) => recordIssued(directory, pem, nowMs, context.log)
    context.print((await createKubeconfig({ ...request, record })).trimEnd())
    return 0
  },
}

/** Completes a bare host with the scheme and the port. A URL stays as it is, because a proxy may serve the API on 443. */
export function serverUrl(flag: string, text: string | undefined, port: number): string | undefined {
  if (text === undefined) return undefined
  const host = isIPv6(text) ? `[${text}]` : text
  const url = text.includes('/') ? text : `https://${host}${/:\d{1,5}$/.test(host) ? '' : `:${port}`}`
  if (/^https?:\/\//i.test(url) && URL.canParse(url)) return url
  throw new CommandError(`${flag} ${text}: expected a URL such as https://server-1:${port}`, usageStatus)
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
