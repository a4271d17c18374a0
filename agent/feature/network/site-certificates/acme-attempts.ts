import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { decodeSecretData, settingsNamespace } from '../../../framework/settings.ts'
import { Account, AcmeError, parsed } from './acme-account.ts'
import { publisher } from './acme-challenges.ts'
import { completeOrder, OrderFailed, type PendingOrder, type Publish, placeOrder } from './acme-order.ts'
import { pauseAfterFailure, RateLimit } from './acme-rate-limit.ts'
import type { DesiredCertificate } from './desired-certificates.ts'
import { withoutCoveredNames } from './names.ts'
import type { CertificateOptions } from './options.ts'
import type { Issued } from './secret.ts'
import type { Issuer } from './settings.ts'
import { SiteKey } from './site-key.ts'

export const attemptSecretType = 'skein.local/acme-order'

/** Stored as JSON in a Secret in kube-system, where tenants can neither read the key nor reset the back-off. */
interface Attempt {
  /** `namespace/name` of the certificate's Secret. */
  key: string
  /** A digest of the names, terms and issuer. A change to them may be the fix, so it ends the back-off. */
  inputs: string
  pending?: PendingOrder
  failure?: { problem: string; atMs: number; pauseMs: number; waitMs: number }
}

interface CertificateRequest {
  wish: DesiredCertificate
  issuer: Issuer
  /** The renewal identifier of the current certificate. */
  replaces?: string
  write(issued: Issued, dryRun: boolean): Promise<void>
}

const attemptName = (key: string): string => `skein-order-${Bun.SHA256.hash(key, 'hex').slice(0, 32)}`
export const attemptIn = (secret?: Secret): Partial<Attempt> =>
  parsed<Attempt>(decodeSecretData(secret?.data).attempt ?? '')

/** Runs ACME orders so that they, and the back-off after a failure, survive errors and elections. */
export class Attempts {
  readonly #options: CertificateOptions
  readonly #signal: AbortSignal
  readonly #publish: Publish
  readonly #limit = new RateLimit()
  readonly #secrets

  constructor(options: CertificateOptions, signal: AbortSignal) {
    this.#options = options
    this.#signal = signal
    this.#publish = publisher(options, signal)
    this.#secrets = options.client.resource(secrets, settingsNamespace)
  }

  /** Undefined once the certificate is written. */
  async run(
    key: string,
    { wish, issuer, replaces, write }: CertificateRequest,
  ): Promise<{ problem: string; waitMs: number } | undefined> {
    const { clock } = this.#options
    const inputs = Bun.SHA256.hash(JSON.stringify([wish.names, wish.terms, issuer]), 'hex')
    const stored = attemptIn(await this.#secrets.get(attemptName(key)).catch(ignoreNotFound))
    const attempt: Attempt = { ...(stored.inputs === inputs && stored), key, inputs }
    const { failure } = attempt
    // The distance counts in both directions, because cluster time can be set back.
    const waitMs = failure ? failure.waitMs - Math.abs(clock.nowMs() - failure.atMs) : 0
    if (failure && waitMs > 0) return { problem: failure.problem, waitMs }
    // A certificate that a quota or policy keeps out of its Secret would still count against rate limits.
    await write({ chain: '', key: '' }, true)
    await this.#save(attempt, true)
    const turnMs = attempt.pending ? 0 : this.#limit.admit(wish.namespace, clock.monotonicMs())
    if (turnMs > 0)
      return {
        problem: 'this namespace has reached its hourly limit of orders, so the order is delayed',
        waitMs: turnMs,
      }
    try {
      const account = await Account.open(issuer, this.#signal)
      if (attempt.pending === undefined) {
        const siteKey = await SiteKey.make(wish.terms.key, withoutCoveredNames(wish.names))
        attempt.pending = await placeOrder(account, siteKey, replaces)
        await this.#save(attempt)
      }
      await write(
        await completeOrder(attempt.pending, {
          account,
          dns: issuer.dns,
          publish: this.#publish,
          signal: this.#signal,
        }),
        false,
      )
    } catch (error) {
      this.#signal.throwIfAborted()
      const refusal = error instanceof AcmeError ? error : undefined
      if (error instanceof OrderFailed || refusal?.isPermanent) attempt.pending = undefined
      const problem = (error as Error).message.slice(0, 1000)
      attempt.failure = { problem, atMs: clock.nowMs(), ...pauseAfterFailure(failure?.pauseMs, refusal?.retryAfterMs) }
      await this.#save(attempt)
      return attempt.failure
    }
    await this.remove(key)
    return undefined
  }

  async remove(key: string): Promise<void> {
    await this.#secrets.delete(attemptName(key)).catch(ignoreNotFound)
  }

  async #save(attempt: Attempt, dryRun = false): Promise<void> {
    const name = attemptName(attempt.key)
    const data = { attempt: Buffer.from(JSON.stringify(attempt)).toString('base64') }
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name }, type: attemptSecretType, data }
    await this.#secrets.patch(name, secret, { type: 'apply', force: true, fieldManager: 'skein-certificates', dryRun })
  }
}
