import { Unauthorized } from '../../../../../api/auth/authenticator.ts'
import type { ClientCertificate } from '../../../../../api/auth/certificate-user.ts'
import { ApiError } from '../../../../../api/object/api-error.ts'
import { tooManyRequests } from '../../../../../api/object/status.ts'
import { tenantOf, type UserInfo } from '../../../../../api/object/user.ts'
import type { Gateway, GatewayCaller } from '../../../../../api/server/gateway.ts'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import { FairSlots } from '../../../../../mesh/concurrency/fair-slots.ts'
import type { Grant } from '../../../access/oidc/index.ts'
import type { SignIn } from '../model/protocol.ts'
import { provenCertificate } from './certificate-proof.ts'
import { digestOf, newSecret, SingleUse } from './secrets.ts'

const linkLifetimeMs = 5 * 60_000
const challengeLifetimeMs = 60_000
const sessionLifetimeMs = 12 * 3600_000
/** A further session ends that user's oldest one. */
const maxOfOneUser = 16
/** The same for all service accounts of one namespace. */
const maxOfOneTenant = 64
/** One more ends the oldest of the tenant with the most. If each has only one, only links sign in: root is never locked out. */
const maxSessions = 1024
/** The interval at which open streams and forwards are authorized again. */
export const reviewMs = 1000

export interface Session {
  readonly digest: string
  readonly credentials: Omit<GatewayCaller, 'address'> & Partial<Grant>
  /** A renewed token may change the groups. */
  user: UserInfo
  /** By the monotonic clock. */
  readonly endMs: number
}

/** A session, as it comes with one request. */
export interface SignedIn {
  session: Session
  visitor: GatewayCaller
}

const refused = (message: string) => new ApiError(401, 'Unauthorized', message)
const over = () => refused('the session has expired: sign in again')

/** A tab's connection outlives an ID token, so the token is read for each request. */
const callerOf = (credentials: Session['credentials'], address = ''): GatewayCaller => ({
  address,
  certificate: credentials.certificate,
  get token() {
    return credentials.token
  },
})

/**
 * The sessions of this node. They are kept in memory only, so credentials are never stored. Throws ApiError on refusal.
 */
export class Sessions {
  readonly #open = new Map<string, Session>()
  readonly #slots = new FairSlots<Session>(maxSessions, maxOfOneTenant, () => true)
  readonly #links: SingleUse<ClientCertificate>
  readonly #challenges: SingleUse<true>

  constructor(
    private readonly gateway: Gateway,
    private readonly clock: Clock,
    private readonly clientCas: () => string[],
  ) {
    this.#links = new SingleUse(clock, linkLifetimeMs)
    this.#challenges = new SingleUse(clock, challengeLifetimeMs)
  }

  /** The secret of a link that signs this user in. */
  link({ name, groups }: UserInfo): string {
    return this.#links.issue(this.gateway.vouchFor({ name, groups: [...groups, 'system:authenticated'] }), name)
  }

  /** `address`: where the request comes from. */
  challenge(address: string): string {
    return this.#challenges.issue(true, address)
  }

  /** Gives the new session's secret. */
  async signIn(shown: SignIn, origin: string): Promise<string> {
    const credentials = this.#credentialsOf(shown, origin)
    const user = await this.gateway.identify(callerOf(credentials)).catch(() => {
      throw 'token' in shown
        ? refused('the cluster rejected this token: create a new one with kubectl create token')
        : refused(
            'this certificate has expired, was revoked, or is not valid yet: create a new one with skein kubeconfig',
          )
    })
    return this.#start(credentials, user, 'link' in shown)
  }

  /** For a user who comes back from an OIDC provider. Gives the new session's secret. */
  async signInWithGrant(grant: Grant): Promise<string> {
    const user = await this.gateway.identify(callerOf(grant)).catch((error) => {
      throw error instanceof Unauthorized
        ? refused(`the cluster rejected this account: ${error.why || 'unknown issuer'}`)
        : error
    })
    return this.#start(grant, user, false)
  }

  #start(credentials: Session['credentials'], user: UserInfo, isByLink: boolean): string {
    const nowMs = this.clock.monotonicMs()
    for (const session of this.#open.values()) if (session.endMs < nowMs) this.end(session)
    const own = [...this.#open.values()].filter((session) => session.user.name === user.name)
    if (own.length >= maxOfOneUser) this.end(own[0]!)
    if (!this.#slots.makeRoom(tenantOf(user), (oldest) => this.end(oldest)) && !isByLink) {
      throw tooManyRequests(
        `${maxSessions} sessions are open on this node: use a link from skein dashboard, or another node`,
        60,
      )
    }
    const secret = newSecret()
    const digest = digestOf(secret)
    const session = { digest, credentials, user, endMs: nowMs + sessionLifetimeMs }
    this.#open.set(digest, session)
    this.#slots.add(tenantOf(user), session)
    return secret
  }

  async find(secret: string, address: string): Promise<SignedIn> {
    const session = this.#open.get(digestOf(secret))
    if (!session || !(await this.isLive(session))) throw over()
    return { session, visitor: callerOf(session.credentials, address) }
  }

  /** A session ends when the token or certificate that started it is no longer valid. */
  async isLive(session: Session): Promise<boolean> {
    if (session.endMs < this.clock.monotonicMs()) this.end(session)
    await session.credentials.keepFresh?.()
    const user = await this.gateway.identify(callerOf(session.credentials)).catch(() => undefined)
    if (user?.name === session.user.name) session.user = user
    else this.end(session)
    return this.#open.has(session.digest)
  }

  end(session: Session): void {
    this.#open.delete(session.digest)
    this.#slots.delete(session)
  }

  #credentialsOf(shown: SignIn, origin: string): Session['credentials'] {
    if ('token' in shown) return { token: shown.token }
    if ('link' in shown) {
      const certificate = this.#links.take(shown.link)
      if (!certificate)
        throw refused('this link was used already, or is older than five minutes: skein dashboard prints a new one')
      return { certificate }
    }
    if (!this.#challenges.take(shown.challenge)) throw refused('signing in took too long: try again')
    const certificate = provenCertificate(shown, origin, this.clientCas())
    if (!certificate)
      throw refused('this is not a client certificate of this cluster: create one with skein kubeconfig')
    return { certificate }
  }
}
