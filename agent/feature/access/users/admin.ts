import { privilegedGroup } from '../../../../api/auth/authorizer.ts'
import { isRevocable } from '../../../../api/auth/revocations.ts'
import { within } from '../../../../mesh/clock/deadline.ts'
import { StoreError } from '../../../../mesh/store/store.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { currentAuthor, rootUserName } from '../../../framework/author/command-author.ts'
import { hasAccess, revokedAtMs } from './access.ts'
import type { Ledger } from './ledger.ts'
import { certificateChange, type UserChange } from './records.ts'
import type { Leftover, Revoked, Target } from './rpc.ts'
import { type CertificateSummary, shortId, shortIdLength } from './shared/summary.ts'
import type { UserCertificates } from './user-certificates.ts'

export interface UserAdminOptions {
  ledger: Ledger
  certificates: UserCertificates
  /** Sends a revocation to all other nodes, and returns the names of those that did not confirm it. */
  broadcast(change: UserChange): Promise<string[]>
  leftoversOf(name: string): Promise<Leftover[]>
}

const commitPatienceMs = 2000
const maxNameBytes = 256

/** What an administrator can do with `skein user` and `skein kubeconfig`. */
export class UserAdmin {
  constructor(private readonly options: UserAdminOptions) {}

  async record(certificatePem: string): Promise<{ isNameRevoked: boolean }> {
    const { ledger } = this.options
    const change = certificateChange(certificatePem, ledger.stamp())
    if (!change) throw new AdminRefusal('this is not a client certificate')
    const exemptFromMs = revokedAtMs(ledger.tables, change.value.name)
    change.value.exemptFromMs = exemptFromMs
    await ledger.hold(change)
    // Otherwise the other nodes accept the certificate even before they have its record.
    if (exemptFromMs !== undefined || this.options.certificates.isRecordedOnly) await this.#isCommitted(change)
    return { isNameRevoked: exemptFromMs !== undefined }
  }

  async revoke(target: Target): Promise<Revoked> {
    const { ledger, certificates, broadcast, leftoversOf } = this.options
    const { kind, subject, select } = this.#resolve(target)
    if (kind === 'revokedName' && select().length === 0) this.#assertIsNoId(subject)
    // The caller always remains, so no command can revoke the last administrator.
    if (subject === currentAuthor()?.[kind === 'revoked' ? 'certificateId' : 'user'])
      throw new AdminRefusal(
        'nothing was revoked, because this would end your own access: let another administrator do it, or replace your certificate with skein user renew',
      )
    const change = ledger.mark(kind, subject, true)
    await ledger.hold(change)
    const [isCommitted, unconfirmedNodes] = await Promise.all([this.#isCommitted(change), broadcast(change)])
    const working = certificates.overview().certificates.filter(({ state }) => hasAccess(state))
    const requested = working
      .filter(({ requester }) => requester === subject)
      .map(
        ({ id, name }): Leftover => ({
          kind: 'Certificate',
          name: `${shortId(id)} (${name})`,
          reason: 'requested by the user',
        }),
      )
    const leftovers = kind === 'revokedName' ? [...requested, ...(await leftoversOf(subject))] : []
    const isRemote = (currentAuthor()?.user ?? rootUserName) !== rootUserName
    const hasAdministrator = isRemote || working.some(({ groups }) => groups.includes(privilegedGroup))
    const similarUsers = [...new Set(working.map(({ name }) => name))].filter((name) => bare(name) === bare(subject))
    return {
      certificates: select(),
      similarUsers,
      isCommitted,
      unconfirmedNodes,
      leftovers,
      hasAdministrator,
    }
  }

  /** Undoes a revocation if there is one. Otherwise it ends a suspension, or records an unrecorded certificate. */
  async admit(target: Target): Promise<{ certificates: CertificateSummary[] }> {
    const { ledger, certificates } = this.options
    await ledger.options.store.barrier().catch(needsQuorum('admitting a user'))
    const { kind, subject, select } = this.#resolve(target)
    if (ledger.tables[kind].get(subject)?.isSet) await ledger.commit([ledger.mark(kind, subject, false)])
    else if ((await certificates.admit(subject)).length === 0) {
      const revoked = select().find(({ state }) => state === 'revoked')
      if (!revoked)
        throw new AdminRefusal(`${target.name ?? target.id} is not revoked or suspended: see skein user list`)
      const [how, argument] = kind === 'revoked' ? ['name', revoked.name] : ['ID', `--id ${shortId(revoked.id)}`]
      throw new AdminRefusal(`the certificate was revoked by ${how}: run skein user admit ${argument}`)
    }
    return { certificates: select() }
  }

  #assertIsNoId(name: string): void {
    const meant = this.options.certificates.overview().certificates.some(({ id }) => id.startsWith(name))
    if (meant && name.length >= shortIdLength)
      throw new AdminRefusal(
        `this is a certificate's ID and not a user's name, so nothing was revoked: use --id ${name}`,
      )
  }

  async #isCommitted(change: UserChange): Promise<boolean> {
    const { flusher, pending } = this.options.ledger
    // After the timeout, the flusher keeps trying.
    await within(commitPatienceMs, flusher.runNow(), () => new Error('no quorum')).catch(() => {})
    return !pending.has(change)
  }

  #resolve({ name, id = '' }: Target): {
    kind: 'revokedName' | 'revoked'
    subject: string
    select(): CertificateSummary[]
  } {
    const all = () => this.options.certificates.overview().certificates
    if (name !== undefined) {
      if (name === '' || Buffer.byteLength(name) > maxNameBytes)
        throw new AdminRefusal(`a user's name must have 1 to ${maxNameBytes} bytes`)
      if (!isRevocable(name))
        throw new AdminRefusal(
          'names that begin with system: belong to the cluster: delete the service account, remove the node, or use --id for a certificate',
        )
      const select = () => all().filter((one) => one.name === name && one.state !== 'expired')
      return { kind: 'revokedName', subject: name, select }
    }
    const select = () => all().filter((one) => one.id.startsWith(id))
    const [first, second] = id.length < shortIdLength ? [] : select()
    if (!first) throw new AdminRefusal(`no certificate has the ID ${id}: copy it from skein user list`)
    if (second) throw new AdminRefusal(`several IDs begin with ${id}: copy the whole ID from skein user list -o json`)
    return { kind: 'revoked', subject: first.id, select }
  }
}

/** A name without its prefix, mail domain and case. */
const bare = (name: string) => name.split(':').at(-1)!.split('@')[0]!.trim().toLowerCase()

const needsQuorum =
  (what: string) =>
  (error: unknown): never => {
    const isCutOff = error instanceof StoreError && (error.code === 'NoQuorum' || error.code === 'Unknown')
    throw isCutOff ? new AdminRefusal(`${what} needs quorum: check skein status, then try again`) : error
  }
