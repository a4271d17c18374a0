import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import type { Gateway } from '../../../../api/server/gateway.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { KeyedCertificate } from '../../../../mesh/identity/certificate.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import { readPrivateFile, removeDurably, writePrivateFile } from '../../../../mesh/identity/private-file.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { type Endpoint, parseEndpoint } from '../../../../mesh/swarm/endpoint.ts'
import { CertificateRenewal } from '../../../cluster/certificate/renewal.ts'
import { openServingCertificate } from '../../../cluster/certificate/serving.ts'
import { clientCas, servingCa } from '../../../cluster/certificate/trust.ts'
import { hostAddresses } from '../../../cluster/own-addresses.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { SingleSignOn } from '../../access/oidc/index.ts'
import { pageFiles } from './assets/embedded.ts'
import { type MeshSources, MeshWatch } from './mesh/mesh-watch.ts'
import type { OpenedDashboard, OpenRequest } from './rpc.ts'
import { type DashboardServer, startDashboardServer } from './server/dashboard-server.ts'
import type { NamedUser } from './server/own-namespace.ts'
import { Sessions } from './server/sessions.ts'

export interface DashboardOptions extends MeshSources {
  directory: Pick<DataDirectory, 'page' | 'pageCertificate'>
  clusterName: string
  gateway: Gateway
  singleSignOn?: SingleSignOn
  namespaceOf?(user: NamedUser): string | undefined
  liveKeyring: LiveKeyring
  clock: Clock
  log: Logger
}

interface Serving {
  endpoint: Endpoint
  sessions: Sessions
  fingerprint?: string
  /** Differs from the endpoint's port if that is 0. */
  port(): number
  stop(): Promise<void>
}

export type LoopbackDashboard = Pick<Serving, 'port' | 'stop'>

const defaultEndpoint = { host: '127.0.0.1', port: 6480 }

const isLoopback = (host: string) => host.startsWith('127.') || host === '::1'
const endpointText = ({ host, port }: Endpoint) => `${isIP(host) === 6 ? `[${host}]` : host}:${port}`

/**
 * One node's dashboard. It is served from the first `skein dashboard` until it is closed, across restarts. Calls must
 * not overlap.
 */
export class Dashboard {
  readonly #mesh: MeshWatch
  #serving: Serving | undefined

  constructor(private readonly sources: DashboardOptions) {
    this.#mesh = new MeshWatch(sources)
  }

  /** Serves it where it was served before the node's restart. */
  async resume(): Promise<void> {
    const text = await readPrivateFile(this.sources.directory.page)
    if (text !== undefined) this.#serving = await this.#serve(endpointOf(JSON.parse(text).listen))
  }

  /** Throws AdminRefusal, and then keeps serving at the previous address. */
  async open({ listen, user, groups }: OpenRequest): Promise<OpenedDashboard> {
    if (user === '' || groups.includes('')) {
      throw new AdminRefusal('--user and --group must not be empty')
    }
    const wanted = listen === undefined ? (this.#serving?.endpoint ?? defaultEndpoint) : endpointOf(listen)
    if (!Bun.deepEquals(wanted, this.#serving?.endpoint)) await this.#moveTo(wanted)
    const { sessions, fingerprint } = this.#serving!
    // The secret is in the fragment, which browsers do not send: no log records it, and no link preview uses it up.
    const path = `/#/link/${sessions.link({ name: user, groups })}`
    const scheme = fingerprint ? 'https' : 'http'
    const links = reachedAt(wanted.host).map((host) => `${scheme}://${endpointText({ ...wanted, host })}${path}`)
    return { links, fingerprint }
  }

  /** Serves another instance on a free loopback port. The caller stops it. */
  serveOnLoopback(): Promise<LoopbackDashboard> {
    return this.#serve({ ...defaultEndpoint, port: 0 })
  }

  /** Closes the dashboard permanently, and ends every session. */
  async close(): Promise<void> {
    await this.stop()
    await removeDurably(this.sources.directory.page)
  }

  async stop(): Promise<void> {
    await this.#serving?.stop()
    this.#serving = undefined
  }

  async #moveTo(endpoint: Endpoint): Promise<void> {
    const before = this.#serving
    // The two may overlap, as 127.0.0.1 and 0.0.0.0 do.
    await this.stop()
    try {
      this.#serving = await this.#serve(endpoint)
    } catch (error) {
      if (before) this.#serving = await this.#serve(before.endpoint, before.sessions)
      throw error
    }
    const { directory, log } = this.sources
    // A failure is only logged, because the dashboard is most needed when the disk is full.
    await writePrivateFile(directory.page, `${JSON.stringify({ format: 1, listen: endpointText(endpoint) })}\n`).catch(
      (error) => log.warn("the dashboard's address could not be stored for the next start", { error: String(error) }),
    )
  }

  async #serve(endpoint: Endpoint, kept?: Sessions): Promise<Serving> {
    const { gateway, liveKeyring, clock, log, nodeName, clusterName, directory } = this.sources
    const sessions = kept ?? new Sessions(gateway, clock, () => clientCas(liveKeyring.current))
    const options = {
      ...endpoint,
      gateway,
      sessions,
      clock,
      log,
      files: await pageFiles(),
      names: { node: nodeName, cluster: clusterName },
      singleSignOn: this.sources.singleSignOn,
      namespaceOf: this.sources.namespaceOf,
      meshLines: (signal: AbortSignal) => this.#mesh.lines(signal),
    }
    let server: DashboardServer
    let renewal: CertificateRenewal | undefined
    let renewing: Promise<void> | undefined
    let unfollow: (() => void) | undefined
    const stop = async () => {
      unfollow?.()
      await renewal?.stop()
      await renewing
      await server.stop()
    }
    const serving: Serving = { endpoint, sessions, port: () => server.port, stop }
    const listen = (keyed?: KeyedCertificate) => {
      try {
        server = startDashboardServer({ ...options, tls: keyed && { cert: keyed.certificatePem, key: keyed.keyPem } })
      } catch (cause) {
        const advice =
          'check that the address belongs to this machine and the port is free, or choose another with skein dashboard --listen'
        throw new AdminRefusal(`cannot serve the dashboard on ${endpointText(endpoint)}: ${advice}`, { cause })
      }
      serving.fingerprint = keyed && new X509Certificate(keyed.certificatePem).fingerprint256
    }
    if (isLoopback(endpoint.host)) {
      listen()
      return serving
    }
    const path = directory.pageCertificate
    const names = { dnsNames: [nodeName], addresses: reachedAt(endpoint.host) }
    const authority = servingCa(liveKeyring.current)
    const first = await openServingCertificate(path, authority, names, clock.nowMs())
    listen(first)
    // A listener's certificate cannot be changed (bun 1.5.0). Sessions stay, and browsers connect again.
    renewal = new CertificateRenewal({ path, authority, names, clock, log }, first, (next) => {
      renewing = server
        .stop()
        .then(() => listen(next))
        .catch((error) => log.error('stopped serving the dashboard', { error: String(error) }))
    })
    const followCa = () => renewal?.useCa(servingCa(liveKeyring.current))
    unfollow = liveKeyring.onChange(followCa)
    followCa()
    return serving
  }
}

function endpointOf(listen: unknown): Endpoint {
  try {
    const { host, port } = parseEndpoint(String(listen), defaultEndpoint.port)
    if (host === 'localhost') return { ...defaultEndpoint, port }
    if (isIP(host) !== 0) return { host, port }
  } catch {
    // Reported below, with the flag's name.
  }
  throw new AdminRefusal(`--listen ${listen}: expected ADDRESS or ADDRESS:PORT such as 0.0.0.0:6480; IPv6 in brackets`)
}

function reachedAt(host: string): string[] {
  if (host !== '0.0.0.0' && host !== '::') return [host]
  const own = hostAddresses().filter((address) => host === '::' || isIP(address) === 4)
  return own.length > 0 ? own : [defaultEndpoint.host]
}
