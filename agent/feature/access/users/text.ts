import { privilegedGroup } from '../../../../api/auth/authorizer.ts'
import { printableName } from '../../../../mesh/logger/printable.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { Revoked, Target } from './rpc.ts'
import { type CertificateSummary, shortId, type UserOverview } from './shared/summary.ts'

const dateOf = (timeMs: number) => new Date(timeMs).toISOString().slice(0, 10)

const table = (heads: string[], rows: string[][]) =>
  tableText(
    heads,
    rows.map((row) => row.map(printableName)),
  )

export const paragraphs = (...parts: (string | false | undefined)[]): string => parts.filter(Boolean).join('\n\n')

export const targetText = ({ name, id }: Target): string => (name === undefined ? `certificate ${id}` : `user ${name}`)

export function certificateTable(certificates: CertificateSummary[]): string {
  const rows = certificates.map(({ id, name, groups, state, timeMs, expiresMs, node, roles }) => [
    shortId(id),
    name,
    groups.join(',') || '-',
    state,
    state === 'unrecorded' || state === 'refused' ? '-' : dateOf(timeMs),
    dateOf(expiresMs),
    node,
    ...(roles ? [roles.join(',') || '-'] : []),
  ])
  const heads = ['ID', 'USER', 'GROUPS', 'STATE', 'RECORDED', 'EXPIRES', 'NODE']
  return rows.length === 0 ? '' : table(certificates[0]?.roles ? [...heads, 'ROLES'] : heads, rows)
}

export function overviewText({ certificates, revokedUsers, isRecordedOnly }: UserOverview): string {
  const revoked = revokedUsers.map(({ name, timeMs, node }) => [name, dateOf(timeMs), node])
  return paragraphs(
    certificateTable(certificates) || 'No client certificate is recorded. Create one with skein user add.',
    revoked.length > 0 && table(['REVOKED USER', 'SINCE', 'NODE'], revoked),
    isRecordedOnly && 'Only recorded certificates are accepted.',
  )
}

export function revokedText(target: Target, revoked: Revoked): string {
  const { certificates, similarUsers, unconfirmedNodes } = revoked
  const wasAdministrator = certificates.some(({ groups }) => groups.includes(privilegedGroup))
  const leftovers = revoked.leftovers.map(({ kind, namespace, name, reason }) => [kind, namespace ?? '-', name, reason])
  return paragraphs(
    `Revoked ${targetText(target)}${unconfirmedNodes.length === 0 ? ' on all nodes' : ''}.`,
    certificateTable(certificates) ||
      'No known certificate has this name. Check its spelling, including the prefix of an OIDC user.',
    similarUsers.length > 0 &&
      `These users have a similar name, and still have access: "${printableName(similarUsers.join('", "'))}".`,
    unconfirmedNodes.length > 0 &&
      `These nodes did not confirm, and may allow access until they reconnect: ${unconfirmedNodes.join(', ')}. You can run this command there too.`,
    !revoked.isCommitted &&
      'The revocation is not committed yet. That happens automatically when this node has quorum.',
    leftovers.length > 0 &&
      `Review these objects, which were not changed:\n${table(['KIND', 'NAMESPACE', 'NAME', 'REASON'], leftovers)}`,
    wasAdministrator &&
      "An administrator could read every Secret and the cluster's keys. If you suspect misuse, rotate them.",
    wasAdministrator &&
      !revoked.hasAdministrator &&
      "No administrator's certificate is left. Run skein kubeconfig to create a new one.",
  )
}
