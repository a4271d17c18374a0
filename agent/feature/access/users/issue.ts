import { isIPv6 } from 'node:net'
import type { Keyring } from '../../../../mesh/identity/keyring.ts'
import { AdminRefusal, type RequestOf } from '../../../framework/admin-rpc.ts'
import { rootUserName } from '../../../framework/author/command-author.ts'
import { CommandError, usageStatus } from '../../../framework/command.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { NodeStatus } from '../../../framework/status.ts'
import { defaultSitePort } from '../../sites/autonomy/index.ts'
import { recordIssued } from './record-issued.ts'
import type { kubeconfigCall } from './rpc.ts'

export type KubeconfigOrder = RequestOf<typeof kubeconfigCall>

interface Issuer {
  directory: DataDirectory
  keyring: Keyring
  /** Undefined on a stopped node. */
  status: NodeStatus | undefined
}

/** The work of `skein kubeconfig`: in root's command, or in the node for a remote caller. */
export async function issueKubeconfig(
  { directory, keyring: { authority, clusterName }, status }: Issuer,
  { user, groups, days, ...given }: KubeconfigOrder,
): Promise<{ text: string; notes: string[] }> {
  if (user === '') throw new AdminRefusal("the user's name is empty: give a name")
  if (user === rootUserName) throw new AdminRefusal(`${user} stands for root on a node: choose another user name`)
  const lifetimeMs = daysOf(days) * 24 * 3600_000
  const server = given.server ?? `https://${status?.apiAddresses?.[0] ?? '127.0.0.1:6443'}`
  // A virtual IP is not the default here: it forwards only the port of the main API.
  const siteHost = URL.parse(given.server ?? '')?.hostname || '127.0.0.1'
  const sitePort = status?.autonomy?.port ?? defaultSitePort
  const siteServer = serverUrl('--site-server', given.siteServer, sitePort) ?? `https://${siteHost}:${sitePort}`
  const nowMs = Date.parse(status?.clusterTime ?? new Date().toISOString())
  const notes: string[] = []
  const record = (pem: string) => recordIssued(directory, pem, nowMs, { warn: (note) => void notes.push(note) })
  const { createKubeconfig } = await import('../../../cluster/certificate/kubeconfig.ts')
  const request = { authority, clusterName, server, siteServer, user, groups, nowMs, lifetimeMs, record }
  return { text: await createKubeconfig(request), notes }
}

export const maxDays = 3650

/** The lifetime of a client certificate. */
export function daysOf(given: string | number): number {
  const days = Number(given)
  if (days > 0 && days <= maxDays) return days
  throw new CommandError('--days must be a number from 1 to 3650', usageStatus)
}

/** Completes a bare host with the scheme and the port. A URL stays as it is, because a proxy may serve the API on 443. */
export function serverUrl(flag: string, text: string | undefined, port: number): string | undefined {
  if (text === undefined) return undefined
  const host = isIPv6(text) ? `[${text}]` : text
  const url = text.includes('/') ? text : `https://${host}${/:\d{1,5}$/.test(host) ? '' : `:${port}`}`
  if (/^https?:\/\//i.test(url) && URL.canParse(url)) return url
  throw new CommandError(`${flag} ${text}: expected a URL such as https://server-1:${port}`, usageStatus)
}
