import { connect, isIP } from 'node:net'
import { unavailable } from '../../../../../api/object/status.ts'
import type { ByteStream } from '../../../../../api/server/pod/pod-streams.ts'
import { parseRequest } from '../../../../../api/server/request/request-info.ts'
import type { Tunnel } from '../../../../../mesh/tunnel/tunnels.ts'
import { joinToTunnel } from '../../../../cluster/pod-stream/byte-stream.ts'
import { FrameReader } from '../../../../cluster/pod-stream/frame.ts'
import { encodeReply } from '../../../../network/dns/reply.ts'
import { Upstream } from '../../../../network/dns/upstream.ts'
import { isRefusal, rcodes, readQuery } from '../../../../network/dns/wire.ts'
import { socketSettings, splice } from '../../../../network/splice.ts'
import { shortId } from '../../../access/users/index.ts'
import type { LoopbackDashboard } from '../../../operations/dashboard/index.ts'
import { apiPorts } from '../protocol/api-address.ts'
import type { StreamRequest } from '../protocol/messages.ts'
import type { Needs } from './needs.ts'
import type { Caller, IsAllowed } from './sessions.ts'
import { isApiService, proxyPath, type ServiceName, serviceNamed, type Target, targetsAt } from './targets.ts'
import type { Usage } from './usage.ts'

const dnsTimeoutMs = 3000
const maxEndpointsTried = 3

/** Authorizes the streams of authenticated clients, and connects them to their destinations. */
export class Streams {
  #dashboard: Promise<LoopbackDashboard> | undefined
  #dns: Promise<Upstream> | undefined

  constructor(
    private readonly node: Needs,
    private readonly usage: Usage,
  ) {}

  async serve(caller: Caller, request: StreamRequest, tunnel: Tunnel): Promise<IsAllowed | undefined> {
    if (request.type === 'tcp') return this.#connect(caller, request, tunnel)
    if (request.type === 'dns') tunnel.resume().end(await this.#resolve(caller, String(request.query)))
    else if (request.type === 'dashboard') {
      this.#dashboard ??= this.node.serveDashboard()
      passThrough(caller, tunnel, { host: '127.0.0.1', port: (await this.#dashboard).port() })
    } else throw new Error('this node does not support the request: upgrade it')
    return undefined
  }

  /** Closes what was opened on demand. */
  async release(): Promise<void> {
    const closing = [this.#dashboard?.then((one) => one.stop()), this.#dns?.then((one) => one.close())]
    this.#dashboard = undefined
    this.#dns = undefined
    // A failure to open was reported to the client.
    await Promise.allSettled(closing)
  }

  #mayReach({ certificate: { user } }: Caller, service: ServiceName): boolean {
    const { authorizer } = this.node.apiServers.main
    return authorizer.authorize({ ...parseRequest('POST', proxyPath(service)), user }).allowed
  }

  async #connect(
    caller: Caller,
    { address, port }: { address: string; port: number },
    tunnel: Tunnel,
  ): Promise<IsAllowed | undefined> {
    if (typeof address !== 'string' || isIP(address) === 0 || !Number.isInteger(port))
      throw new Error('invalid destination')
    const { localApi, apiServers } = this.node
    const { id, user } = caller.certificate
    const targets = targetsAt(localApi.registry, address, port, id!)
    if (targets.some(isApiService) && Object.values(apiPorts).includes(port))
      return void passThrough(caller, tunnel, apiAt(this.node, port))
    // The same error with and without a Service, so that it reveals nothing about other namespaces.
    const forbidden = () => {
      this.usage.refusals.forbidden++
      return new Error(
        `no Service that ${user.name} may reach has this address: the permission create on services/proxy is needed`,
      )
    }
    const target = targets.find((one) => this.#mayReach(caller, one)) ?? targets[0]
    if (target === undefined) throw forbidden()
    const isAllowed = () => this.#mayReach(caller, target)
    const { stream, leave } = await apiServers.main.gateway
      .proxy(caller, `${proxyPath(target)}?port=${port}&profile=${shortId(id!)}`, () => this.#dial(target, port))
      .catch((error) => Promise.reject(isAllowed() ? error : forbidden()))
    const joined = tunnel.destroying ? stream.writable.abort() : joinToTunnel(stream, tunnel, new FrameReader(tunnel))
    void joined.catch((error) => tunnel.destroy(error)).finally(leave)
    return isAllowed
  }

  async #dial({ namespace, name, endpoints }: Target, port: number): Promise<ByteStream> {
    const { podStreams } = this.node
    const reachable = endpoints.filter(({ pod }) => !podStreams.isUnreachable?.(pod.nodeName))
    let reason = 'it has no ready pod for this TCP port'
    for (const endpoint of (reachable.length > 0 ? reachable : endpoints).slice(0, maxEndpointsTried)) {
      try {
        return await podStreams.portForward(endpoint.pod, endpoint.port, true)
      } catch (error) {
        reason = (error as Error).message
      }
    }
    throw unavailable(`port ${port} of the Service ${namespace}/${name} is unavailable: ${reason}`)
  }

  async #resolve(caller: Caller, base64: string): Promise<Uint8Array> {
    const query = readQuery(Buffer.from(base64, 'base64'))
    if (query === undefined || isRefusal(query)) throw new Error('invalid DNS query')
    const service = serviceNamed(query.labels, this.node.assignment.clusterDomain)
    if (!service || !(isApiService(service) || this.#mayReach(caller, service)))
      return encodeReply(query, { rcode: rcodes.NXDOMAIN })
    this.#dns ??= Upstream.open(Upstream.serverOf(this.node.addresses.dns))
    const response = await (await this.#dns).askUdp(Buffer.from(base64, 'base64'), query.question, dnsTimeoutMs)
    return response ?? encodeReply(query, { rcode: rcodes.SERVFAIL })
  }
}

/** The context `site` leads to the site's branch while this node follows one, and otherwise to the main API. */
function apiAt({ apiServers, apiEndpoint, options }: Needs, port: number): { host: string; port: number } {
  const host = options.listen[0]?.host
  if (port !== apiPorts.site || !apiServers.hints.branchView || !host || !options.sitePort) return apiEndpoint
  return { host: { '0.0.0.0': '127.0.0.1', '::': '::1' }[host] ?? host, port: options.sitePort }
}

/** The destination authenticates the user itself. The source address follows from the profile, for limits per address. */
function passThrough({ certificate }: Caller, tunnel: Tunnel, target: { host: string; port: number }): void {
  if (tunnel.destroying) return
  const [high, low] = Buffer.from(certificate.id!, 'hex')
  const localAddress = isIP(target.host) === 4 ? `127.2.${high}.${low}` : undefined
  splice(tunnel, connect({ ...target, ...socketSettings, localAddress }))
}
