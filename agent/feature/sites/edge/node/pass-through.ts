import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { FairSlots } from '../../../../../mesh/concurrency/fair-slots.ts'
import type { PeerKey } from '../../../../../mesh/link/links.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Tunnels } from '../../../../../mesh/tunnel/tunnels.ts'
import type { ComponentSources } from '../../../../cluster/component-options.ts'
import type { Started } from '../../../../framework/feature.ts'
import { gauge } from '../../../../framework/metrics.ts'
import type { TrafficAttribution } from '../../../../framework/traffic-attribution.ts'
import type { OverlayAddress } from '../../../../network/overlay-address.ts'
import type { AgentPorts } from '../../../../network/ownership/agent-ports.ts'
import { socketSettings, splice } from '../../../../network/splice.ts'
import { purposes } from '../protocol/messages.ts'
import type { EdgeMesh } from './edge-mesh.ts'
import type { Uplink } from './uplink.ts'

interface Needs extends ComponentSources {
  mesh: EdgeMesh
  attribution: TrafficAttribution
  overlayAddress: OverlayAddress
  ownPorts: AgentPorts
  apiEndpoint: { host: string; port: number }
}

/** At the first limit, a new connection replaces one of the address that has the most. At the second, it is closed. */
const [maxConnections, maxPerAddress] = [256, 128]

const helloTimeoutMs = 10_000

/** Listens on the ports of the API and the kubelet. TLS ends at the uplink, so this node sees no client's credentials. */
export async function start({
  options,
  mesh,
  attribution,
  apiEndpoint,
  overlayAddress,
  ownPorts,
  log,
}: Needs): Promise<Started> {
  const ports = new PassThrough(attribution.tunnels(mesh.tunnels, 'pods'), mesh.uplink, log.child('api'))
  try {
    for (const address of options.listen) await ports.listen(address, purposes.apiTls)
    await overlayAddress.whenAssigned(() => ports.listen(apiEndpoint, purposes.apiTls))
    const { kubelet: port } = ownPorts
    if (port !== undefined)
      await overlayAddress.whenAssigned(() => ports.listen({ ...apiEndpoint, port }, purposes.kubeletTls))
  } catch (error) {
    ports.close()
    throw new Error(`${(error as Error).message}; use --listen to choose another address and port`, { cause: error })
  }
  const unwatch = mesh.uplink.onChange(() => ports.uplinkChanged())
  return {
    async stop() {
      unwatch()
      ports.close()
    },
    metrics: () => [
      gauge(
        'skein_edge_api_connections',
        'TLS connections that this edge node passes on to a full peer.',
        ports.sockets.size,
      ),
    ],
  }
}

export class PassThrough {
  readonly sockets = new Map<Socket, PeerKey>()
  readonly #slots = new FairSlots<Socket>(maxConnections, maxPerAddress, () => false)
  readonly #servers: Server[] = []
  #hasExplained = false

  constructor(
    readonly tunnels: Tunnels,
    readonly uplink: Pick<Uplink, 'peer' | 'hasQuorumAt'>,
    readonly log: Logger,
  ) {}

  /** Returns the port. */
  async listen({ host, port }: { host: string; port: number }, purpose: string): Promise<number> {
    const server = createServer(socketSettings, (socket) => {
      socket.on('error', () => socket.destroy())
      this.#pass(socket, purpose).catch(({ message }) => {
        this.log.debug('a connection was not passed on', { error: message })
        socket.destroy()
      })
    })
    await once(server.listen(port, host), 'listening')
    server.on('error', ({ message }) => this.log.warn('a connection was not accepted', { error: message }))
    this.#servers.push(server)
    return (server.address() as AddressInfo).port
  }

  /** Clients keep a connection for hours, and a peer without quorum neither takes their writes nor learns of revocations. */
  uplinkChanged(): void {
    const { uplink } = this
    this.#hasExplained = false
    // Without another uplink, it is better to wait for the link to resume.
    if (uplink.peer === undefined) return
    for (const [socket, via] of this.sockets) if (via !== uplink.peer && !uplink.hasQuorumAt(via)) socket.destroy()
  }

  close(): void {
    for (const server of this.#servers) server.close()
    for (const socket of this.sockets.keys()) socket.destroy()
  }

  /** The client cannot be told why, because this node has no certificate of the API. The log says it once in each cut. */
  #refuse(socket: Socket): void {
    if (!this.#hasExplained) this.log.warn('API connections are closed, because this edge node reaches no full peer')
    this.#hasExplained = true
    socket.destroy()
  }

  async #pass(socket: Socket, purpose: string): Promise<void> {
    const { peer } = this.uplink
    if (peer === undefined) return this.#refuse(socket)
    const address = socket.remoteAddress ?? ''
    if (!this.#slots.makeRoom(address, (evicted) => evicted.destroy())) throw new Error('too many connections')
    this.#slots.add(address, socket)
    this.sockets.set(socket, peer)
    socket.once('close', () => {
      this.#slots.delete(socket)
      this.sockets.delete(socket)
    })
    // The node's own health check connects every few seconds, and sends nothing.
    const hello = await firstBytes(socket)
    const tunnel = await this.tunnels.open(peer, { purpose })
    if (socket.destroyed) return void tunnel.destroy()
    tunnel.write(hello)
    splice(socket, tunnel)
  }
}

/** Leaves the socket paused. Rejects if the client closes it or stays silent. */
function firstBytes(socket: Socket): Promise<Buffer> {
  const silent = () => new Error('the client sent nothing')
  const received = new Promise<Buffer>((resolve, reject) => {
    socket.once('data', (bytes: Buffer) => {
      socket.pause()
      resolve(bytes)
    })
    for (const event of ['end', 'close']) socket.once(event, () => reject(silent()))
  })
  return within(helloTimeoutMs, received, silent)
}
