/** The dashboard on a loopback port of the laptop, for only the browser that has opened a sign-in link. */
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { parseHead } from '../../../api/codec/http-head.ts'
import { sessionStorageKey } from '../../feature/operations/dashboard/index.ts'
import { isOtherUser } from './socket-owner.ts'
import { forward, type Upstream } from './upstream.ts'

const linkPath = '/.skein-login/'
const linkLifetimeMs = 5 * 60_000
/** A further link replaces the oldest. */
const maxLinks = 16
const maxConnections = 256
const maxHeadBytes = 64 * 1024
const headTimeoutMs = 30_000
/** As long as a session of the dashboard. */
const cookieSeconds = 12 * 3600

const newSecret = (): string => randomBytes(32).toString('base64url')
/** Secrets are compared by digest, so that timing reveals nothing about them. */
const digestOf = (text: string): string => createHash('sha256').update(text).digest('base64')

export class DashboardGate {
  readonly #server = createServer({ noDelay: true }, (socket) => this.#accept(socket))
  readonly #cookieValue = newSecret()
  /** The expiry of each link, by the digest of its request line. */
  readonly #links = new Map<string, number>()
  #listening: Promise<unknown> | undefined

  /** `hold` gets each connection that has passed the gate. */
  constructor(
    private readonly upstream: () => Promise<Pick<Upstream, 'dashboard' | 'signIn'>>,
    private readonly hold: (socket: Socket) => void,
  ) {
    this.#server.maxConnections = maxConnections
  }

  get #port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  /** Cookies ignore ports, so each gate has its own name. */
  get #cookie(): string {
    return `skein-login-${this.#port}=${this.#cookieValue}`
  }

  /** Opens the port at the first call. The link works once. */
  async link(): Promise<string> {
    this.#listening ??= once(this.#server.listen({ host: '127.0.0.1', port: 0, exclusive: true }), 'listening')
    await this.#listening
    if (this.#links.size >= maxLinks) this.#links.delete(this.#links.keys().next().value!)
    const path = linkPath + newSecret()
    this.#links.set(digestOf(`GET ${path} HTTP/1.1`), Date.now() + linkLifetimeMs)
    return `http://127.0.0.1:${this.#port}${path}`
  }

  close(): void {
    if (this.#listening) this.#server.close()
  }

  #accept(socket: Socket): void {
    let bytes = Buffer.of()
    const deadline = setTimeout(() => socket.destroy(), headTimeoutMs).unref()
    const collect = (chunk: Buffer): void => {
      bytes = Buffer.concat([bytes, chunk])
      const end = bytes.indexOf('\r\n\r\n')
      if (end < 0) return void (bytes.length > maxHeadBytes && socket.destroy())
      socket.off('data', collect).pause()
      const pass = (): void => {
        clearTimeout(deadline)
        this.hold(socket)
      }
      this.#serve(socket, bytes, end, pass).catch(({ message }: Error) =>
        respond(socket, '502 Bad Gateway', `The cluster cannot be reached: ${message}`),
      )
    }
    socket.on('error', () => {}).on('data', collect)
  }

  /** Only a connection's first request is checked, because later ones come from the same program. */
  async #serve(socket: Socket, bytes: Buffer, headBytes: number, pass: () => void): Promise<void> {
    const { first = '', headers } = parseHead(bytes.toString('latin1', 0, headBytes)) ?? {}
    const expiresMs = this.#links.get(digestOf(first)) ?? 0
    // On Linux, other users can read the link in the arguments of the browser.
    if (Date.now() < expiresMs && !isOtherUser(socket)) {
      this.#links.delete(digestOf(first))
      pass()
      const secret = await (await this.upstream()).signIn()
      const cookie = `set-cookie: ${this.#cookie}; Path=/; Max-Age=${cookieSeconds}; HttpOnly; SameSite=Strict`
      const script = `localStorage.setItem('${sessionStorageKey}', '${encodeURIComponent(secret)}'); location.replace('/')`
      return respond(socket, '200 OK', `<!doctype html><title>Skein</title><script>${script}</script>`, 'html', cookie)
    }
    const cookies = (headers?.get('cookie') ?? '').split(';').map((one) => digestOf(one.trim()))
    if (!cookies.includes(digestOf(this.#cookie)) || first.includes(linkPath))
      return respond(socket, '403 Forbidden', 'This link was used already, or has expired. Run skein dashboard again.')
    pass()
    const remote = await (await this.upstream()).dashboard()
    remote.write(bytes)
    forward(socket, remote)
  }
}

function respond(socket: Socket, status: string, body: string, type = 'plain', ...headers: string[]): void {
  const head = [
    `HTTP/1.1 ${status}`,
    `content-type: text/${type}; charset=utf-8`,
    `content-length: ${Buffer.byteLength(body)}`,
    'x-content-type-options: nosniff',
    'cache-control: no-store',
    'referrer-policy: no-referrer',
    'connection: close',
    ...headers,
  ]
  socket.resume().end(`${head.join('\r\n')}\r\n\r\n${body}`)
}
