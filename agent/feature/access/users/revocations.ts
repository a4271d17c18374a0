import type { Revocations } from '../../../../api/auth/revocations.ts'
import { accepts, revokedAtMs, stateOf } from './access.ts'
import { keepExpiredMs, type Ledger } from './ledger.ts'
import { recordedOnlyPolicy, recordOf } from './records.ts'

/** The use of an unrecorded certificate is written at most this often. */
export const useResolutionMs = 3600_000
/** Further unrecorded certificates work, but are not listed. */
const maxSeen = 1000

/** The ledger as the API server consults it. */
export function revocationsOf(ledger: Ledger): Revocations {
  return {
    accepts: (certificate) => accepts(ledger.tables, certificate.user.name, certificate),
    async stillAccepts(credential) {
      const { name, id = '', expiresMs = Number.POSITIVE_INFINITY } = credential
      await ledger.refresh([
        { kind: 'revokedName', subject: name },
        { kind: 'policy', subject: recordedOnlyPolicy },
        ...(['certificate', 'revoked', 'suspended'] as const).map((kind) => ({ kind, subject: id })),
      ])
      // Its record has been deleted since, which must not count as unrecorded.
      const isForgotten = expiresMs < ledger.options.nowMs() - keepExpiredMs
      return isForgotten ? stateOf(ledger.tables, id, name) !== 'revoked' : accepts(ledger.tables, name, credential)
    },
    revokedAtMs: (name) => revokedAtMs(ledger.tables, name),
    subscribe: (listener) => ledger.subscribe(listener),
    used(certificate, nowMs) {
      const { id } = certificate
      const { tables, pending } = ledger
      if (id === undefined || tables.certificate.has(id)) return
      const last = tables.seen.get(id)
      if (last ? nowMs - last.timeMs < useResolutionMs : tables.seen.size >= maxSeen) return
      for (const change of pending) if (change.value === last) pending.delete(change)
      ledger.add({ kind: 'seen', subject: id, value: recordOf(certificate, ledger.stamp()) })
    },
  }
}
