/** Decides from the records who has access. */
import type { ClientCertificate } from '../../../../api/auth/certificate-user.ts'
import { recordedOnlyPolicy, type Tables } from './records.ts'
import type { CertificateState, CertificateSummary, UserOverview } from './shared/summary.ts'

export const isRecordedOnly = (tables: Tables): boolean => tables.policy.get(recordedOnlyPolicy)?.isSet === true

export const hasAccess = (state: CertificateState): boolean => state === 'active' || state === 'unrecorded'

export function revokedAtMs(tables: Tables, name: string): number | undefined {
  const mark = tables.revokedName.get(name)
  return mark?.isSet ? mark.timeMs : undefined
}

function isNameRevoked(tables: Tables, name: string, exemptFromMs: number | undefined): boolean {
  const timeMs = revokedAtMs(tables, name)
  return timeMs !== undefined && timeMs !== exemptFromMs
}

export function stateOf(tables: Tables, id: string, name: string): CertificateState {
  const record = tables.certificate.get(id)
  if (tables.revoked.get(id)?.isSet || isNameRevoked(tables, name, record?.exemptFromMs)) return 'revoked'
  if (tables.suspended.get(id)?.isSet) return 'suspended'
  if (record) return 'active'
  return isRecordedOnly(tables) ? 'refused' : 'unrecorded'
}

/** Does not check the validity period. */
export function accepts(
  tables: Tables,
  name: string,
  { id, exemptFromMs }: Pick<ClientCertificate, 'id' | 'exemptFromMs'>,
): boolean {
  return id === undefined ? !isNameRevoked(tables, name, exemptFromMs) : hasAccess(stateOf(tables, id, name))
}

export function overviewOf(tables: Tables, nowMs: number): UserOverview {
  const certificates = [...new Map([...tables.seen, ...tables.certificate])].map(
    ([id, { name, groups, expiresMs, timeMs, node, requester }]): CertificateSummary => {
      const state = expiresMs < nowMs ? 'expired' : stateOf(tables, id, name)
      return { id, name, groups, state, expiresMs, timeMs, node, requester }
    },
  )
  return {
    certificates: certificates.sort((a, b) => a.name.localeCompare(b.name) || a.timeMs - b.timeMs),
    revokedUsers: [...tables.revokedName].flatMap(([name, { isSet, timeMs, node }]) =>
      isSet ? [{ name, timeMs, node }] : [],
    ),
    isRecordedOnly: isRecordedOnly(tables),
  }
}
