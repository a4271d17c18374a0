import { decodeProtectedHeader, errors, exportJWK, type JWTPayload, jwtVerify, SignJWT } from 'jose'
import type { Clock } from '../../mesh/clock/clock.ts'
import type { ResourceRef } from '../object/resource-ref.ts'
import { replacedTokenAnnotation, replacementDigest } from '../object/token-secret.ts'
import type { UserInfo } from '../object/user.ts'
import type { ClusterView } from '../resource/definition.ts'
import { nodes, pods, secrets, serviceaccounts } from '../schema/generated/resources.ts'
import type { Secret } from '../schema/generated/types/core-v1.ts'
import { type TokenAuthenticator, type TokenUser, unauthorized } from './authenticator.ts'
import type { TokenKeys } from './token-keys.ts'

/** An object a token is bound to: gone, the token is worth nothing. */
export interface BoundObject {
  kind: 'Pod' | 'Secret' | 'Node'
  name: string
  uid: string
}

interface TokenClaims {
  namespace: string
  name: string
  uid: string
  audiences: string[]
  expirationSeconds: number
  /** Still good after this long, but counted as stale. */
  warnAfterSeconds?: number
  bound?: BoundObject
  /** The node of the pod it is bound to. */
  node?: { name: string; uid?: string }
}

interface PrivateClaims {
  namespace: string
  serviceaccount: { name: string; uid: string }
  pod?: { name: string; uid: string }
  secret?: { name: string; uid: string }
  node?: { name: string; uid?: string }
  warnafter?: number
}

interface Verified {
  payload: JWTPayload & { 'kubernetes.io': PrivateClaims }
  audiences: Set<string>
  expiresMs: number
  keyId: string
  /** Whose it is in requests to this API. */
  user: TokenUser
}

const maxCached = 10_000
/** What nobody asks for but the controller that fills Secrets with tokens, which live as long as those do. */
export const longestTokenSeconds = 2 ** 32
/** A pod's token is good while the pod ends, and a little longer. Upstream: validator.go. */
const deletionLeewayMs = 60_000

/**
 * Service account tokens: ES256 JWTs with upstream's claims (pkg/serviceaccount/claims.go). A verified signature is
 * remembered by the token's hash; whether account and bound object still exist is looked up each time.
 */
export class ServiceAccountTokens implements TokenAuthenticator {
  readonly #keys: TokenKeys
  readonly #issuer: string
  readonly #clock: Clock
  readonly #view: ClusterView
  #verified = new Map<string, Verified>()
  #uses = { valid: 0, stale: 0 }

  constructor(
    keys: TokenKeys,
    issuer: string,
    clock: Clock,
    view: ClusterView,
    /** The state of the site's branch while one is open. Pods that were created there are not in main yet. */
    private readonly branchView?: () => ClusterView | undefined,
  ) {
    this.#keys = keys
    this.#issuer = issuer
    this.#clock = clock
    this.#view = view
  }

  get issuer(): string {
    return this.#issuer
  }

  /** How often extended tokens were used; stale ones are of programs that go on with their first token. */
  get uses(): Readonly<{ valid: number; stale: number }> {
    return this.#uses
  }

  async issue(claims: TokenClaims): Promise<string> {
    const { namespace, name, uid, audiences, expirationSeconds, warnAfterSeconds, bound, node } = claims
    const nowSeconds = Math.floor(this.#clock.nowMs() / 1000)
    const own: PrivateClaims = { namespace, serviceaccount: { name, uid } }
    if (bound?.kind === 'Pod') own.pod = { name: bound.name, uid: bound.uid }
    if (bound?.kind === 'Secret') own.secret = { name: bound.name, uid: bound.uid }
    if (bound?.kind === 'Node') own.node = { name: bound.name, uid: bound.uid }
    if (node) own.node = node
    if (warnAfterSeconds !== undefined) own.warnafter = nowSeconds + warnAfterSeconds
    const key = this.#keys.signing
    if (!key) throw new Error('there is no key to sign service account tokens with')
    return await new SignJWT({ 'kubernetes.io': own })
      .setProtectedHeader({ alg: 'ES256', kid: key.id })
      .setIssuer(this.#issuer)
      .setSubject(`system:serviceaccount:${namespace}:${name}`)
      .setAudience(audiences.length > 0 ? audiences : [this.#issuer])
      .setIssuedAt(nowSeconds)
      .setNotBefore(nowSeconds)
      .setExpirationTime(nowSeconds + expirationSeconds)
      .setJti(crypto.randomUUID())
      .sign(key.privateKey)
  }

  /** Undefined for a token that is not one of ours; throws 401 for one of ours that is no longer good. */
  async authenticate(token: string, audiences: readonly string[] = [this.#issuer]): Promise<TokenUser | undefined> {
    const hash = Bun.SHA256.hash(token, 'base64')
    let verified = this.#verified.get(hash)
    if (!verified) {
      verified = await this.#verify(token)
      if (!verified) return undefined
      this.#verified.set(hash, verified)
      if (this.#verified.size > maxCached) this.#verified.delete(this.#verified.keys().next().value!)
    }
    const key = this.#keys.find(verified.keyId)
    if (key === undefined) throw unauthorized('service account token was signed by a retired key')
    if (verified.expiresMs <= this.#clock.nowMs()) {
      this.#verified.delete(hash)
      throw unauthorized('service account token has expired')
    }
    const own = verified.audiences
    const good = audiences.filter((audience) => own.has(audience))
    if (good.length === 0) {
      const listed = (names: Iterable<string>) => `[${Array.from(names, (name) => JSON.stringify(name)).join(' ')}]`
      throw unauthorized(`token audiences ${listed(own)} is invalid for the target audiences ${listed(audiences)}`)
    }
    this.#requireBound(verified.payload)
    this.#requireCopy(verified.payload, token)
    if (key.state === 'former') this.#keys.noteFormerUse(holderOf(verified.payload), this.#clock.nowMs())
    const { warnafter } = verified.payload['kubernetes.io']
    if (warnafter !== undefined) this.#uses[warnafter * 1000 < this.#clock.nowMs() ? 'stale' : 'valid']++
    const isForApi = good.length === 1 && good[0] === this.#issuer
    return isForApi ? verified.user : { ...verified.user, audiences: good }
  }

  /** The public keys, for /openid/v1/jwks. */
  async jwks(): Promise<object> {
    const keys = this.#keys.all.map(async ({ id, publicKey }) => {
      return { use: 'sig', alg: 'ES256', kid: id, ...(await exportJWK(publicKey)) }
    })
    return { keys: await Promise.all(keys) }
  }

  async #verify(token: string): Promise<Verified | undefined> {
    if (token.split('.').length !== 3) return undefined
    let id: string | undefined
    try {
      id = decodeProtectedHeader(token).kid
    } catch {
      return undefined
    }
    const key = this.#keys.find(id)
    if (!key) return undefined
    try {
      const currentDate = new Date(this.#clock.nowMs())
      const options = { issuer: this.#issuer, algorithms: ['ES256'], currentDate }
      const { payload } = await jwtVerify<Verified['payload']>(token, key.publicKey, options)
      const audiences = new Set([payload.aud ?? this.#issuer].flat())
      const user = { ...this.#userOf(payload), audiences: [this.#issuer] }
      return { payload, audiences, user, keyId: key.id, expiresMs: (payload.exp ?? 0) * 1000 }
    } catch (error) {
      if (error instanceof errors.JWTExpired) throw unauthorized('service account token has expired')
      if (error instanceof errors.JOSEError) throw unauthorized()
      throw error
    }
  }

  #requireBound(payload: Verified['payload']): void {
    const { namespace, serviceaccount, pod, secret, node } = payload['kubernetes.io']
    this.#requireAlive(serviceaccounts, namespace, serviceaccount)
    if (pod) this.#requireAlive(pods, namespace, pod)
    if (secret) this.#requireAlive(secrets, namespace, secret)
    if (node && !pod) this.#requireAlive(nodes, '', node)
  }

  #userOf(payload: Verified['payload']): UserInfo {
    const { namespace, serviceaccount, pod, node } = payload['kubernetes.io']
    const extra: Record<string, string[]> = { 'authentication.kubernetes.io/credential-id': [`JTI=${payload.jti}`] }
    if (pod) {
      extra['authentication.kubernetes.io/pod-name'] = [pod.name]
      extra['authentication.kubernetes.io/pod-uid'] = [pod.uid]
    }
    if (node) extra['authentication.kubernetes.io/node-name'] = [node.name]
    if (node?.uid) extra['authentication.kubernetes.io/node-uid'] = [node.uid]
    const groups = ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated']
    return { name: `system:serviceaccount:${namespace}:${serviceaccount.name}`, uid: serviceaccount.uid, groups, extra }
  }

  /**
   * The token that a Secret was filled with is good while it stands there: people take it back by taking it out.
   * Upstream: pkg/serviceaccount/legacy.go.
   */
  #requireCopy({ iat = 0, exp = 0, 'kubernetes.io': { namespace, secret } }: Verified['payload'], token: string): void {
    if (!secret || exp - iat < longestTokenSeconds) return
    const found = this.#view.get(secrets, namespace, secret.name)?.object as Secret | undefined
    if (found?.type !== 'kubernetes.io/service-account-token') return
    const [shown, stored = ''] = [Buffer.from(token).toString('base64'), found.data?.token]
    if (shown === stored) return
    if (found.metadata?.annotations?.[replacedTokenAnnotation] === replacementDigest(shown, stored)) return
    throw unauthorized("service account token does not match the server's copy")
  }

  #requireAlive(resource: ResourceRef, namespace: string, named: { name: string; uid?: string }): void {
    const findIn = (view?: ClusterView) => view?.get(resource, namespace, named.name)?.object
    const onMain = findIn(this.#view)
    // Main may have another pod of the same name, which the branch has replaced.
    const found = resource === pods && onMain?.metadata.uid !== named.uid ? findIn(this.branchView?.()) : onMain
    const gone = 'service account token has been invalidated'
    if (!found || (named.uid !== undefined && found.metadata.uid !== named.uid)) throw unauthorized(gone)
    const { deletionTimestamp } = found.metadata
    if (deletionTimestamp && Date.parse(deletionTimestamp) + deletionLeewayMs < this.#clock.nowMs())
      throw unauthorized(gone)
  }
}

function holderOf({ 'kubernetes.io': { namespace, serviceaccount, pod, secret } }: Verified['payload']): string {
  const kind = pod ? 'Pod' : secret ? 'Secret' : 'ServiceAccount'
  return `${kind} ${namespace}/${(pod ?? secret ?? serviceaccount).name}`
}
