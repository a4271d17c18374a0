import { decodeJwt, type JWK, type JWTPayload } from 'jose'
import { unauthorized } from '../../../../api/auth/authenticator.ts'
import type { UserInfo } from '../../../../api/object/user.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { PrefixMirror } from '../../../../mesh/store/prefix-mirror.ts'
import type { Store } from '../../../../mesh/store/store.ts'
import type { IssuerSource, JwtAuthenticator } from './config/configuration.ts'
import { Provider } from './provider.ts'
import { StoredKeys, storeKeyOf } from './stored-keys.ts'

export interface IssuersOptions {
  store: Store
  nodeName: string
  clock: Clock
  log: Logger
}

export interface Issuer extends JwtAuthenticator {
  provider: Provider
  requests: { accepted: number; refused: number }
}

interface Verified {
  issuer: Issuer
  keys: JWK[]
  user: UserInfo
  expiresMs: number
}

/** A key that the provider has withdrawn works for about this long. */
const keyMaxAgeMs = 10 * 60_000
/** The provider's clock may be ahead. */
const notBeforeToleranceMs = 5 * 60_000
/** One more evicts the oldest token, which is then verified again. */
const maxCached = 4096

/** Authenticates the tokens of the configured issuers. */
export class Issuers {
  byUrl = new Map<string, Issuer>()
  readonly #providers = new Map<string, { provider: Provider; mirror: PrefixMirror }>()
  readonly #verified = new Map<string, Verified>()
  readonly #stored: StoredKeys

  constructor(private readonly options: IssuersOptions) {
    this.#stored = new StoredKeys(options)
  }

  /** Needs neither quorum nor the providers. Calls must not overlap. An empty list releases everything. */
  async configure(authenticators: JwtAuthenticator[]): Promise<void> {
    const next = new Map<string, Issuer>()
    for (const jwt of authenticators) {
      const requests = this.byUrl.get(jwt.source.url)?.requests ?? { accepted: 0, refused: 0 }
      next.set(jwt.source.url, { ...jwt, requests, provider: await this.#providerOf(jwt.source) })
    }
    this.byUrl = next
    this.#verified.clear()
    for (const [key, { provider, mirror }] of this.#providers) {
      if (next.get(provider.source.url)?.provider === provider) continue
      this.#providers.delete(key)
      await mirror.stop()
    }
  }

  /** The leader keeps the stored keys current. Other nodes fetch only if they have no keys, or for a request. */
  maintain(isLeader: boolean): void {
    for (const { provider } of this.byUrl.values()) {
      if (isLeader || provider.keys.length === 0) void provider.refresh(provider.problem ? 0 : keyMaxAgeMs)
    }
  }

  /** Undefined for a token of no configured issuer. Throws ApiError 401. */
  async authenticate(token: string): Promise<UserInfo | undefined> {
    const digest = Bun.SHA256.hash(token, 'base64')
    let verified = this.#verified.get(digest)
    if (!verified || !this.#isCurrent(verified)) {
      const claims = claimsOf(token)
      const issuer = this.byUrl.get(claims.iss ?? '')
      if (!issuer) return undefined
      verified = await this.#verify(issuer, token, claims).catch((error) => {
        issuer.requests.refused++
        throw error
      })
      this.#verified.set(digest, verified)
      if (this.#verified.size > maxCached) this.#verified.delete(this.#verified.keys().next().value!)
    }
    verified.issuer.requests.accepted++
    void verified.issuer.provider.refresh(keyMaxAgeMs)
    return verified.user
  }

  #isCurrent({ issuer, keys, expiresMs }: Verified): boolean {
    return (
      this.byUrl.get(issuer.source.url) === issuer &&
      issuer.provider.keys === keys &&
      expiresMs > this.options.clock.nowMs()
    )
  }

  async #verify(issuer: Issuer, token: string, claims: JWTPayload): Promise<Verified> {
    const keys = await issuer.provider.verify(token)
    const { exp, nbf = 0, aud } = claims
    const nowMs = this.options.clock.nowMs()
    if (typeof exp !== 'number' || typeof nbf !== 'number')
      throw unauthorized('the token has no valid exp or nbf claim')
    if (exp * 1000 <= nowMs) throw unauthorized('the token has expired')
    if (nbf * 1000 > nowMs + notBeforeToleranceMs) throw unauthorized('the token is not valid yet: check the clocks')
    if (!issuer.audiences.some((audience) => [aud].flat().includes(audience)))
      throw unauthorized("the token's audience is not in issuer.audiences")
    return { issuer, keys, user: issuer.mapClaims(claims), expiresMs: exp * 1000 }
  }

  async #providerOf(source: IssuerSource): Promise<Provider> {
    const { clock, log } = this.options
    const key = storeKeyOf(source)
    const existing = this.#providers.get(key)
    if (existing) return existing.provider
    const provider = new Provider(source, clock, (keys) => {
      this.#stored
        .save(key, keys, (other) => this.#providers.has(other))
        // There is no quorum, or another node was faster. The next fetch tries again.
        .catch((error: Error) => log.debug("the provider's keys were not stored", { error: error.message }))
    })
    this.#providers.set(key, { provider, mirror: await this.#stored.follow(key, (keys) => provider.adopt(keys)) })
    return provider
  }
}

/** Not verified. Empty for a token that is not a JWT. */
function claimsOf(token: string): JWTPayload {
  try {
    return decodeJwt(token)
  } catch {
    return {}
  }
}
