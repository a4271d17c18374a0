/** How a node gets its identity: by creating a cluster, by joining one, or from its files. */
import { systemClock } from '../clock/clock.ts'
import { joinCluster } from '../identity/join.ts'
import type { Joined } from '../identity/join-protocol.ts'
import { createKeyring, type Keyring, parseKeyring, writeKeyring } from '../identity/keyring.ts'
import { type NodeKey, openNodeKey } from '../identity/node-key.ts'
import { readPrivateFile } from '../identity/private-file.ts'
import { parseToken } from '../identity/token.ts'
import type { PeerAddresses, PeerKey } from '../link/links.ts'
import { silentLogger } from '../logger/logger.ts'
import { parseDht } from '../swarm/dht-choice.ts'
import { SwarmJoinDialler } from '../swarm/join-dialler.ts'
import { Multicast } from '../swarm/lan/multicast.ts'
import { WebSocketJoinDialler } from '../websocket/join-dialler.ts'
import { staysOnLoopback } from './addresses.ts'
import { readKnownPeers, writeJoinedDht, writeKnownPeers } from './known-peers.ts'
import type { TransportOptions } from './transports.ts'

/** Who a full peer is, and the keys that it shares with the other full peers. */
export interface Identity {
  name: string
  nodeKey: NodeKey
  keyring: Keyring
  /** Whether this node creates the cluster's log and is its first member. */
  isFounder: boolean
}

export interface EnterOptions extends Pick<TransportOptions, 'files' | 'network' | 'log'> {
  name: string
  token?: string
  /** Whether to take the place of a member of this name that is gone. */
  replace?: boolean
  signal?: AbortSignal
  /** Called with the reason why a join has not succeeded yet. */
  retrying?(reason: string): void
}

/** Resumes the cluster in the files. If there is none, joins with the token, or creates a cluster if there is no token. */
export async function enterCluster(options: EnterOptions): Promise<Identity> {
  const { files, name, token } = options
  const nodeKey = await openNodeKey(files.nodeKey)
  const stored = await readPrivateFile(files.keyring)
  if (stored !== undefined) {
    const isFounder = (await readKnownPeers(files.peers)).peers.size === 0
    return { name, nodeKey, keyring: parseKeyring(files.keyring, stored), isFounder }
  }
  const isFounder = token === undefined
  const keyring = isFounder
    ? await createKeyring(name, systemClock.nowMs())
    : (await joinByToken({ ...options, token, nodeKey })).keyring
  if (keyring === undefined) throw new Error('the token is for an edge node: create one for a full peer')
  await writeKeyring(files.keyring, keyring)
  return { name, nodeKey, keyring, isFounder }
}

/** Joins in either role, and stores the peers. It tries again while no member responds, and throws if the cluster refuses. */
export async function joinByToken(options: EnterOptions & { token: string; nodeKey: NodeKey }): Promise<Joined> {
  const { files, network, nodeKey, name, replace = false, log = silentLogger } = options
  const { signal = new AbortController().signal } = options
  const token = parseToken(options.token)
  const rendezvous = [...new Set([...(network.rendezvous ?? []), ...token.endpoints.rendezvous])]
  const met = new Map<PeerKey, PeerAddresses>()
  const multicast = new Multicast({
    secret: Buffer.from(token.clusterKey, 'hex'),
    usesIpv6: token.endpoints.members.some((endpoint) => endpoint.startsWith('[')),
    clock: systemClock,
    log,
    changed: () => {
      for (const [key, addresses] of multicast.peers) met.set(key, addresses)
    },
  })
  const searches = !staysOnLoopback({ advertise: [], ...network, rendezvous })
  if (searches) await multicast.start()
  const joined = await joinCluster({
    token: { ...token, endpoints: { ...token.endpoints, rendezvous } },
    nodeKey,
    name,
    log,
    signal,
    retrying: options.retrying,
    replace,
    diallers: [
      new WebSocketJoinDialler(() => [...met.values()].flatMap(({ webSocket }) => webSocket.map(endpointIn))),
      ...(searches
        ? [new SwarmJoinDialler({ dht: network.dht ?? parseDht(token.dht) ?? 'public', more: () => met, log })]
        : []),
    ],
  }).finally(() => multicast.close())
  const others = joined.members.filter((other) => other.member.key !== joined.member.key)
  await writeKnownPeers(files.peers, {
    peers: new Map(others.map((other) => [other.member.key, other.addresses])),
    rendezvous,
  })
  await writeJoinedDht(files.joinedDht, token.dht)
  return joined
}

/** `host:port` of a WebSocket's URL. */
function endpointIn(url: string): string {
  return new URL(url).host
}
