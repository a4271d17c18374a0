import { X509Certificate } from 'node:crypto'
import { type ClientCertificate, clientCertificateOf } from '../../../../../api/auth/certificate-user.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import type { Store } from '../../../../../mesh/store/store.ts'
import { UserAdmin, type UserAdminOptions } from '../admin.ts'
import { Ledger } from '../ledger.ts'
import { revocationsOf } from '../revocations.ts'
import { UserCertificates } from '../user-certificates.ts'

/** The feature's parts over a store, without other nodes. The caller stops the ledger. */
export async function usersOfNode(store: Store, directory: string, options: Partial<UserAdminOptions> = {}) {
  const ledger = await Ledger.open({ store, directory, nodeName: 's1', nowMs: Date.now, log: silentLogger })
  const certificates = new UserCertificates(ledger)
  const none = async () => []
  const admin = new UserAdmin({
    ledger,
    certificates,
    broadcast: none,
    leftoversOf: none,
    ...options,
  })
  return { ledger, certificates, admin, revocations: revocationsOf(ledger) }
}

export const parsed = (certificate: string | Buffer): ClientCertificate & { id: string } =>
  clientCertificateOf(new X509Certificate(certificate).toLegacyObject())!
