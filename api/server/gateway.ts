import { unauthorized } from '../auth/authenticator.ts'
import { notAllowed } from '../auth/authorizer.ts'
import { type ClientCertificate, outdated } from '../auth/certificate-user.ts'
import { badRequest } from '../object/status.ts'
import type { UserInfo } from '../object/user.ts'
import { auditedRefusal } from './delegated.ts'
import type { Handler } from './handler.ts'
import type { ByteStream, ExecSession } from './pod/pod-streams.ts'
import type { Call } from './request/call.ts'
import { isPodStream, parseRequest, readRequest } from './request/request-info.ts'
import { forwardedPorts } from './stream/channel-forward.ts'
import { execOptions, streamTarget } from './stream/target.ts'

/** A caller's credentials. They are verified again for each request. */
export interface GatewayCaller {
  token?: string
  certificate?: ClientCertificate
  /** Where they are, for the audit log. */
  address: string
}

/** A stream into a pod; `leave` once, when it is over. */
type Admitted<Stream> = { stream: Stream; leave(): void }
type Target = Awaited<ReturnType<typeof streamTarget>>

/**
 * The API for another server in this process that has its own users. Their requests pass the same authentication,
 * authorization, admission and audit as requests over TLS. Paths include their query, and failures are thrown as
 * ApiError.
 */
export class Gateway {
  readonly #handler: Handler

  constructor(handler: Handler) {
    this.#handler = handler
  }

  /** Here a refusal is an answer like any other. */
  fetch(visitor: GatewayCaller, path: string, init: RequestInit = {}): Promise<Response> {
    return this.#handler.handle(requestOf(visitor, path, init), this.#certified(visitor), undefined, visitor.address)
  }

  /** Who the visitor is now. */
  async identify(visitor: GatewayCaller): Promise<UserInfo> {
    const user = await this.#handler.serving.authenticator.authenticate(headersOf(visitor), this.#certified(visitor))
    if (user === outdated || !user.groups.includes('system:authenticated')) throw unauthorized()
    return user
  }

  /** Credentials for a user that root on this node signs in. Like a new kubeconfig, they hold until the next revocation of the name. */
  vouchFor(user: UserInfo): ClientCertificate {
    const exemptFromMs = this.#handler.serving.authenticator.revocations.revokedAtMs(user.name)
    const credential = { name: user.name, exemptFromMs }
    return { user: { ...user, credential }, fromMs: 0, toMs: Number.POSITIVE_INFINITY, exemptFromMs }
  }

  /** Throws unless this stream could be begun now. Does nothing else, and leaves no trace. */
  assertAllowed(user: UserInfo, path: string): void {
    const info = parseRequest('GET', path)
    const attributes = { ...info, user, verb: isPodStream(info) ? 'create' : info.verb }
    const { allowed, reason } = this.#handler.serving.authorizer.authorize(attributes)
    if (!allowed) throw notAllowed(attributes, reason)
  }

  exec(visitor: GatewayCaller, path: string): Promise<Admitted<ExecSession>> {
    return this.#admitToPod(visitor, path, 'exec', ({ query }, { pod, ref }) =>
      this.#handler.serving.podStreams.exec(ref, { ...execOptions(query, pod), command: query.getAll('command') }),
    )
  }

  /** Gives the way to make connections: as with kubectl, many are one request. */
  portForward(visitor: GatewayCaller, path: string): Promise<Admitted<() => Promise<ByteStream>>> {
    return this.#admitToPod(visitor, path, 'portforward', async ({ query }, { ref }) => {
      const [port] = forwardedPorts(query)
      return () => this.#handler.serving.podStreams.portForward(ref, port!)
    })
  }

  /** Authorizes and audits `create` on a Service's proxy, and then calls `connect` for one TCP connection. */
  proxy(visitor: GatewayCaller, path: string, connect: () => Promise<ByteStream>): Promise<Admitted<ByteStream>> {
    return this.#admit(visitor, path, 'services/proxy', connect)
  }

  #admitToPod<Stream>(
    visitor: GatewayCaller,
    path: string,
    subresource: string,
    start: (call: Call, target: Target) => Promise<Stream>,
  ): Promise<Admitted<Stream>> {
    return this.#admit(visitor, path, `pods/${subresource}`, async (call) =>
      start(call, await streamTarget(this.#handler.serving, call)),
    )
  }

  async #admit<Stream>(
    visitor: GatewayCaller,
    path: string,
    resource: string,
    start: (call: Call) => Promise<Stream>,
  ): Promise<Admitted<Stream>> {
    const { serving } = this.#handler
    const request = requestOf(visitor, path, { method: 'POST' })
    const info = readRequest(request)
    // Rights are for what the path says, so it has to say what is done.
    if (info.group !== '' || `${info.resource}/${info.subresource}` !== resource)
      throw badRequest(`not a path of ${resource}`)
    let leave = () => {}
    try {
      const call = await this.#handler.admit(request, info, this.#certified(visitor), undefined, visitor.address)
      const left = serving.inFlight.enter('stream', call.user)
      leave = info.auditContext?.until(left) ?? left
      const stream = await start(call)
      await info.auditContext?.respond(101, true)
      return { stream, leave }
    } catch (error) {
      leave()
      throw await auditedRefusal(info, error)
    }
  }

  #certified({ certificate }: GatewayCaller): UserInfo | undefined {
    return this.#handler.serving.authenticator.userOf(certificate, this.#handler.serving.clock.nowMs())
  }
}

function headersOf({ token }: GatewayCaller, others?: RequestInit['headers']): Headers {
  const headers = new Headers(others)
  if (token !== undefined) headers.set('authorization', `Bearer ${token}`)
  return headers
}

function requestOf(visitor: GatewayCaller, path: string, init: RequestInit): Request {
  const address = `https://localhost${path}`
  // With `..` in it, a path would be one thing to `assertAllowed` and another to the handler.
  if (!path.startsWith('/') || URL.parse(address)?.href !== address)
    throw badRequest('the path is not in canonical form')
  return new Request(address, { ...init, headers: headersOf(visitor, init.headers) })
}
