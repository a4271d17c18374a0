import { compactVerify, createLocalJWKSet, errors, type JWK } from 'jose'
import type { AuthorizationServer } from 'oauth4webapi'
import { unauthorized } from '../../../../api/auth/authenticator.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { IssuerSource } from './config/configuration.ts'
import { discover } from './discovery.ts'

const algorithms = ['RS', 'ES', 'PS'].flatMap((family) => [256, 384, 512].map((bits) => family + bits))
/** Anybody can send a token with an unknown key. That causes at most one fetch in this time. */
export const minFetchGapMs = 5000

/** One provider's signing keys. A failed fetch leaves the known keys in use. */
export class Provider {
  /** Replaced only when its content changes. */
  keys: JWK[] = []
  metadata: AuthorizationServer | undefined
  /** Why the last fetch failed. */
  problem: string | undefined
  #keySet = createLocalJWKSet({ keys: [] })
  #fetching: Promise<void> | undefined
  #attemptedMs = Number.NEGATIVE_INFINITY

  constructor(
    readonly source: IssuerSource,
    private readonly clock: Clock,
    private readonly fetched: (keys: JWK[]) => void,
  ) {}

  adopt(keys: JWK[]): void {
    if (Bun.deepEquals(keys, this.keys)) return
    this.#keySet = createLocalJWKSet({ keys })
    this.keys = keys
  }

  /** Fetches the keys, unless the last attempt is more recent than this. Never rejects. */
  refresh(maxAgeMs: number): Promise<void> | undefined {
    if (this.clock.monotonicMs() - this.#attemptedMs >= maxAgeMs) this.#fetching ??= this.#fetch()
    return this.#fetching
  }

  /** Checks only the signature, and returns the `keys` that it was checked against. Throws ApiError 401. */
  async verify(token: string): Promise<JWK[]> {
    const known = this.keys
    if (await this.#isSigned(token)) return known
    await this.refresh(minFetchGapMs)
    const fresh = this.keys
    if (fresh !== known && (await this.#isSigned(token))) return fresh
    throw unauthorized(
      `no known key of the provider signed the token${this.problem ? ', and its keys cannot be fetched' : ''}`,
    )
  }

  async #isSigned(token: string): Promise<boolean> {
    try {
      await compactVerify(token, this.#keySet, { algorithms })
      return true
    } catch (error) {
      if (!(error instanceof errors.JWKSMultipleMatchingKeys)) return false
      for await (const key of error) if (await compactVerify(token, key, { algorithms }).catch(() => false)) return true
      return false
    }
  }

  async #fetch(): Promise<void> {
    try {
      const { metadata, keys } = await discover(this.source)
      this.metadata = metadata
      this.adopt(keys)
      this.problem = keys.length === 0 ? 'the provider publishes no RSA or ECDSA signing key' : undefined
      this.fetched(keys)
    } catch (error) {
      this.problem = (error as Error).message
    }
    this.#attemptedMs = this.clock.monotonicMs()
    this.#fetching = undefined
  }
}
