import { hasAccess, isRecordedOnly, overviewOf, stateOf } from './access.ts'
import type { Ledger } from './ledger.ts'
import { certificateChange, keyOf, recordedOnlyPolicy, type UserChange } from './records.ts'
import { useResolutionMs } from './revocations.ts'
import { type CertificateSummary, shortIdLength, type UserOverview } from './shared/summary.ts'

/** Beyond this number, CertificateSigningRequests wait. `skein kubeconfig` still works. */
const maxUnexpired = 20_000

/**
 * The cluster's client certificates, for the signer and for key rotation. Writes need quorum. Before a write that takes access
 * away, the caller raises the feature level to `keyManagementLevel`.
 */
export class UserCertificates {
  constructor(private readonly ledger: Ledger) {}

  get isRecordedOnly(): boolean {
    return isRecordedOnly(this.ledger.tables)
  }

  /** False for a certificate that is revoked, suspended or refused. */
  accepts(pem: string): boolean {
    const change = certificateChange(pem, this.ledger.stamp())
    return change !== undefined && hasAccess(stateOf(this.ledger.tables, change.subject, change.value.name))
  }

  overview(): UserOverview {
    return overviewOf(this.ledger.tables, this.ledger.options.nowMs())
  }

  /** Records the certificate of a CertificateSigningRequest, before the requester gets it. */
  async recordSigned(pem: string, requester: string | undefined): Promise<void> {
    const { ledger } = this
    const change = certificateChange(pem, ledger.stamp())
    if (!change) return
    const unexpired = [...ledger.tables.certificate.values()].filter(({ expiresMs }) => expiresMs > change.value.timeMs)
    if (unexpired.length >= maxUnexpired)
      throw new Error(`the cluster has ${maxUnexpired} client certificates: wait until some expire`)
    await ledger.commit([{ ...change, value: { ...change.value, requester } }])
  }

  /** From now on, the CA's signature is not enough. This is permanent. */
  async requireRecorded(): Promise<void> {
    if (!this.isRecordedOnly) await this.ledger.commit([this.ledger.mark('policy', recordedOnlyPolicy, true)])
  }

  /** The certificates that `requireRecorded` would lock out. It may include those last used up to an hour before the time. */
  unrecordedUsedSince(timeMs: number): CertificateSummary[] {
    return this.overview().certificates.filter(
      (one) => one.state === 'unrecorded' && one.timeMs + useResolutionMs > timeMs,
    )
  }

  /** Suspends the certificates that were recorded between this time and now, except `keptId`, and returns them. */
  async suspendRecordedSince(timeMs: number, keptId = ''): Promise<CertificateSummary[]> {
    const { ledger } = this
    const { store } = ledger.options
    await store.barrier()
    const prefix = keyOf({ kind: 'certificate', subject: '' })
    const ids = new Set<string>()
    for (const { key, value } of (await store.list(prefix)).entries) {
      // A stolen node can put any time into a record, but the leader stamps the history.
      const [written] = await store.history(key, 1)
      const claimedMs = Number(JSON.parse(Buffer.from(value).toString()).timeMs)
      if (!(Math.max(written?.timeMs ?? 0, claimedMs) < timeMs)) ids.add(key.slice(prefix.length))
    }
    ids.delete(keptId)
    await ledger.commit([...ids].map((id) => ledger.mark('suspended', id, true)))
    return this.suspended().filter(({ id }) => ids.has(id))
  }

  suspended(): CertificateSummary[] {
    return this.overview().certificates.filter(({ state }) => state === 'suspended')
  }

  /** Ends the suspension of a user's certificates, or of one certificate. By ID, it also records an unrecorded certificate. */
  async admit(nameOrId: string): Promise<CertificateSummary[]> {
    const { ledger } = this
    const changes = this.overview().certificates.flatMap(({ id, name, state }): UserChange | [] => {
      const hasId = nameOrId.length >= shortIdLength && id.startsWith(nameOrId)
      if (state === 'suspended' && (hasId || name === nameOrId)) return ledger.mark('suspended', id, false)
      if (!hasId || (state !== 'unrecorded' && state !== 'refused')) return []
      return { kind: 'certificate', subject: id, value: { ...ledger.tables.seen.get(id)!, ...ledger.stamp() } }
    })
    await ledger.commit(changes)
    const ids = new Set(changes.map(({ subject }) => subject))
    return this.overview().certificates.filter(({ id }) => ids.has(id))
  }
}
