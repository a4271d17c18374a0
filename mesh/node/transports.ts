import { keyPair } from 'hypercore-crypto'
import { systemClock } from '../clock/clock.ts'
import type { NodeKey } from '../identity/node-key.ts'
import { RemovedNodes } from '../identity/removal/removed-nodes.ts'
import type { Links } from '../link/links.ts'
import { openLinks } from '../link/open-links.ts'
import { PeerRelayTransport } from '../link/relay/peer-relay.ts'
import { type IsOverlayAddress, underlayOnly } from '../link/underlay-addresses.ts'
import { type Logger, silentLogger } from '../logger/logger.ts'
import { DhtSelector } from '../swarm/dht-selector.ts'
import { DirectTransport } from '../swarm/direct/direct-transport.ts'
import { DiscoveryCache } from '../swarm/discovery-cache.ts'
import { hostOf, isGlobal, parseEndpoint } from '../swarm/endpoint.ts'
import { joinTopic } from '../swarm/join-dialler.ts'
import { SwarmTransport } from '../swarm/swarm-transport.ts'
import { stableAddresses } from '../udx/host-interfaces.ts'
import { WebSocketTransport } from '../websocket/websocket-transport.ts'
import { type NetworkSettings, staysOnLoopback, withListenFamilies } from './addresses.ts'
import { ExposureWatch } from './exposure-watch.ts'
import type { MeshFiles } from './files.ts'
import { Guests } from './guests.ts'
import { type KnownPeers, readJoinedDht, readKnownPeers } from './known-peers.ts'

/** What the application knows about this machine's networks. */
export interface Host {
  /** Recognizes the addresses of an overlay network that runs over the links. They are never dialled or announced. */
  isInside: IsOverlayAddress
  /** Recognizes the network devices through which no other machine reaches this one. */
  isInternalDevice(name: string): boolean
  /** Whether neighbours are also discovered over IPv6. */
  usesIpv6: boolean
  /** The site that this node announces. */
  site?: string
}

export interface TransportOptions {
  files: MeshFiles
  nodeKey: NodeKey
  network: Pick<NetworkSettings, 'listen'> & Partial<NetworkSettings>
  host?: Host
  log?: Logger
  /** Serves a protocol that must come before all others. */
  serveFirst?(opened: { links: Links; remembered: KnownPeers }): void
}

export type Transports = Awaited<ReturnType<typeof openTransports>>

const plainHost: Host = { isInside: () => false, isInternalDevice: (name) => name === 'lo', usesIpv6: false }
/** The socket for a mapped port follows the three ports of a rendezvous. */
const directPortOffset = 4

/** This machine's current addresses that other machines may reach. */
export function addressesOf({ isInside, isInternalDevice }: Pick<Host, 'isInside' | 'isInternalDevice'>): string[] {
  return stableAddresses((name) => !isInternalDevice(name)).filter((address) => !isInside(address))
}

/**
 * Rejects if a transport cannot listen. No link is established before `setPeers`.
 * @param clusterKeys a full peer's, with which it accepts guests
 */
export async function openTransports(options: TransportOptions, clusterKeys?: ReturnType<typeof keyPair>) {
  const { files, nodeKey, network, host = plainHost, log: rootLog = silentLogger } = options
  const { isInside } = host
  const remembered = await readKnownPeers(files.peers)
  const asked = network.dht ?? (await readJoinedDht(files.joinedDht, rootLog))
  const meshOptions = withListenFamilies({ advertise: [], rendezvous: [], ...network, dht: asked })
  const services = new Guests()
  const guests = clusterKeys && { keyPair: clusterKeys, isAllowed: services.isAllowed, accept: services.accept }
  const { listen, rendezvous, advertise } = meshOptions
  const log = rootLog.child('mesh')
  const keys = keyPair(Buffer.from(nodeKey.seed, 'hex'))
  const webSocket = new WebSocketTransport({
    keyPair: keys,
    listen,
    isInside,
    log,
    guests,
  })
  const bootstrap = [...new Set([...rendezvous, ...remembered.rendezvous])]
  const dht = new DhtSelector(
    { asked, isAdvertised: advertise.length > 0 },
    { hostAddresses: addressesOf(host), known: [...bootstrap, ...publicEndpoints(remembered.peers, isInside)] },
  )
  log.info(dht.choice.line)
  const isIpv6 = listen.host.includes(':')
  const cache = await DiscoveryCache.open(files.discovery, log)
  const exposure = new ExposureWatch(cache, [...remembered.peers.keys()])
  const direct = new DirectTransport({
    keyPair: keys,
    cache,
    ipv6: isIpv6 ? listen : staysOnLoopback(meshOptions) ? { host: '::1', port: 0 } : undefined,
    ipv4: { host: isIpv6 ? '0.0.0.0' : listen.host, port: listen.port && listen.port + directPortOffset },
    hostAddresses: () => (listen.host === '::' ? addressesOf(host) : [listen.host]),
    guests,
    isInside,
    log,
  })
  const swarm = new SwarmTransport({
    keyPair: keys,
    candidates: direct,
    ipv6: direct.sharedIpv6,
    cache,
    topics: guests && [joinTopic(guests.keyPair.publicKey.toString('hex'))],
    host: isIpv6 ? undefined : listen.host,
    port: listen.port,
    publicHost: publicHost(meshOptions),
    bootstrap,
    dht: dht.choice.dht,
    isDhtPaused: dht.isByDefault && !exposure.needsDht,
    guests,
    isInside,
    log,
  })
  const relay = new PeerRelayTransport({ keyPair: keys, log })
  const self = keys.publicKey.toString('hex')
  const removedNodes = new RemovedNodes(self, systemClock)
  const links = await openLinks({
    self,
    notices: removedNodes,
    transports: [webSocket, direct, swarm, relay],
    isInside,
    log,
    clock: systemClock,
    random: Math.random,
  })
  options.serveFirst?.({ links, remembered })
  relay.serveOn(links)
  const opened = { links, swarm, direct, webSocket, dht, cache, exposure, removedNodes, guests: services }
  return { ...opened, remembered, meshOptions, host, log: rootLog }
}

/** The advertised public host with the listening port. Peers learn a DHT node's port from its packets. */
function publicHost({ advertise, listen }: NetworkSettings): string | undefined {
  return advertise.map((text) => parseEndpoint(text)).find(({ host, port }) => port === listen.port && isGlobal(host))
    ?.host
}

export function publicEndpoints(peers: KnownPeers['peers'], isInside: IsOverlayAddress): string[] {
  const endpoints = [...peers.values()].flatMap((told) => underlayOnly(told, isInside).udp)
  return endpoints.filter((endpoint) => isGlobal(hostOf(endpoint)))
}
