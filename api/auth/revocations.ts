import type { Credential } from '../object/user.ts'
import type { ClusterView } from '../resource/definition.ts'
import { serviceaccounts } from '../schema/generated/resources.ts'
import type { ClientCertificate } from './certificate-user.ts'
import { accountOf } from './impersonation.ts'

/** The users and certificates that have lost access. It is consulted at each request, so it responds from memory. */
export interface Revocations {
  accepts(certificate: ClientCertificate): boolean
  /** For deferred work. It reads the store, which is ahead of memory just after a node has caught up. Expiry does not count. */
  stillAccepts(credential: Credential): Promise<boolean>
  /** Reports a request with an accepted certificate. */
  used(certificate: ClientCertificate, nowMs: number): void
  /** When this name was revoked, which also identifies the revocation. Undefined if it is not revoked. */
  revokedAtMs(name: string): number | undefined
  /** Calls the listener whenever somebody may have lost access. Returns a function that unsubscribes. */
  subscribe(listener: () => void): () => void
}

export const noRevocations: Revocations = {
  accepts: () => true,
  stillAccepts: async () => true,
  used() {},
  revokedAtMs: () => undefined,
  subscribe: () => () => {},
}

/** The cluster's own identities cannot be revoked by name. */
export const isRevocable = (name: string): boolean => !name.startsWith('system:')

/** Returns the reason if work that was requested earlier with this credential must not be done now. */
export type CredentialCheck = (credential: Credential) => Promise<string | undefined>

export function credentialCheck(revocations: Revocations, view: Pick<ClusterView, 'get'>): CredentialCheck {
  return async (credential) => {
    const { name, uid } = credential
    const account = uid && accountOf(name)
    if (account && view.get(serviceaccounts, account.namespace, account.name)?.object.metadata.uid !== uid)
      return `the ServiceAccount ${account.namespace}/${account.name} was deleted`
    return (await revocations.stillAccepts(credential)) ? undefined : `the credential of "${name}" was revoked`
  }
}
