import { dirname } from 'node:path'
import type { Clock } from '../clock/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { clusterKeyPair, joinKeyPair } from '../identity/cluster-key.ts'
import type { Keyring } from '../identity/keyring.ts'
import { LiveKeyring } from '../identity/keys/live-keyring.ts'
import { type TokenRecord, tokenError } from '../identity/member.ts'
import type { Membership } from '../identity/membership.ts'
import { createPrivateDirectory } from '../identity/private-file.ts'
import type { TokenEndpoints } from '../identity/token.ts'
import { createToken, type TokenOptions } from '../identity/token-service.ts'
import type { PeerKey } from '../link/links.ts'
import { underlayOnly } from '../link/underlay-addresses.ts'
import type { LocalState } from '../store/replicated/local-state.ts'
import { formatDht } from '../swarm/dht-choice.ts'
import { tokenOrder } from './addresses.ts'
import type { Identity } from './enter.ts'
import type { LeadershipFeed } from './leadership-feed.ts'
import { logIdentity } from './log-identity.ts'
import { type NodeLookup, NodeMesh } from './node-mesh.ts'
import { linkKnownPeers, openReplica, type Replica, type ReplicaPolicies } from './replica.ts'
import { type LogPolicies, Replication } from './replication.ts'
import { openTransports, type TransportOptions, type Transports } from './transports.ts'

export interface MeshOptions extends TransportOptions, Identity {
  policies?: LogPolicies
  /** Called when the log or the store has stopped, and needs a restart of the node. */
  failed?(error: Error): void
}

export interface MeshReplica extends Replica {
  /** Where a new node finds the cluster. */
  waysToJoin(): TokenEndpoints
  /** Returns the text of a new join token, which is secret and is not stored. */
  createToken(options: TokenOptions, ways?: TokenEndpoints): Promise<string>
}

/** What the leader knows of the edge nodes, which take no part in consensus. */
export interface EdgeReports {
  /** When each was last known to work (`clock.monotonicMs()`). */
  alive(): ReadonlyMap<PeerKey, number>
  /** Those that have just failed a probe. */
  failed(): readonly PeerKey[]
}

/** The leader hears of a running edge node at least this often. */
const edgeFreshMs = 20_000

/** How long a new token waits for the DHT and the router. */
const exposeMs = 4000

/** Opens a full peer's transports, and rejects if one cannot listen. No link is established before `openReplica`. */
export async function connectMesh(options: MeshOptions): Promise<Mesh> {
  await createPrivateDirectory(dirname(options.files.view))
  const mesh = new Mesh(options, await openTransports(options, clusterKeyPair(options.keyring)))
  await mesh.startDiscovery()
  return mesh
}

/** A full peer's connections, and consensus over them. Serve your own protocols on its links or tunnels, then call `openReplica`. */
export class Mesh extends NodeMesh {
  readonly state: LocalState
  readonly consensus: Consensus
  readonly leadership: LeadershipFeed
  readonly clock: Clock
  readonly #options: MeshOptions
  readonly #replication: Replication
  #edgeReports: EdgeReports = { alive: () => new Map(), failed: () => [] }
  #membership: Membership | undefined

  constructor(options: MeshOptions, opened: Transports) {
    const { nodeKey, keyring } = options
    super(opened, clusterKeyPair(keyring).publicKey)
    const { links, tunnels } = this
    const identity = logIdentity(nodeKey, keyring)
    this.#options = options
    this.#replication = new Replication({ ...options, links, tunnels, identity, log: opened.log.child('store') })
    this.state = this.#replication.state
    this.consensus = this.#replication.consensus
    this.leadership = this.#replication.leadership
    this.clock = this.consensus.clock
  }

  /** The second stage. It works without quorum, but a node that has no log waits for a peer. */
  async openReplica(policies: ReplicaPolicies = {}): Promise<MeshReplica> {
    const { name, isFounder, nodeKey, keyring, files } = this.#options
    const { liveKeyring = new LiveKeyring(keyring) } = policies
    const replica = await openReplica(this.#replication, {
      ...policies,
      name,
      isFounder,
      nodeKey,
      liveKeyring,
      network: this,
      peersFile: files.peers,
      log: this.log,
      reachedEdges: () =>
        [...this.edgesAlive()].flatMap(([key, atMs]) => (this.clock.monotonicMs() - atMs < edgeFreshMs ? [key] : [])),
    })
    const { membership } = replica
    this.#membership = membership
    const isValid = (token: TokenRecord): boolean => tokenError(token, this.clock.nowMs()) === undefined
    this.exposure.expect('token', () => membership.tokens.some(isValid))
    this.exposure.expect('former-member', () => replica.rejoins.isAwaiting)
    const waysToJoin = () => this.#waysToJoin(membership)
    return {
      ...replica,
      waysToJoin,
      createToken: async (wishes, ways) => {
        await this.#exposeForToken()
        return this.#createToken(membership, liveKeyring.current, wishes, ways ?? waysToJoin())
      },
    }
  }

  /** Links the peers that are stored on disk, for a node that must ask them something before it opens its replica. */
  linkKnownPeers(): void {
    linkKnownPeers(this, this)
  }

  get roster(): NodeLookup {
    return this.#membership ?? noNodes
  }

  get skewMs(): number | undefined {
    return this.consensus.status.skewMs
  }

  get featureLevel(): number {
    return this.consensus.status.featureLevel
  }

  /** Sets the source of `edgesAlive` and `failedEdges`. It stays until the mesh stops, or the leader would forget its edge nodes. */
  followEdges(reports: EdgeReports): void {
    this.#edgeReports = reports
  }

  edgesAlive(): ReadonlyMap<PeerKey, number> {
    return this.#edgeReports.alive()
  }

  failedEdges(): readonly PeerKey[] {
    return this.#edgeReports.failed()
  }

  override live(): void {
    super.live()
    this.consensus.live()
  }

  override stop(): Promise<void> {
    return super.stop(() => this.consensus.close())
  }

  /** The token names this node's public address, if it has one, and its creator is told what the NAT allows. */
  async #exposeForToken(): Promise<void> {
    const { exposure, swarm, direct } = this
    const [wasPaused, hadPort] = [swarm.isDhtPaused, exposure.needsMappedPort]
    exposure.review('token')
    const isKnown = (): boolean => {
      const { dht, nat } = swarm.network.facts()
      if (wasPaused && (dht !== 'works' || nat === 'unknown')) return false
      return hadPort || nat !== 'random' || direct.mapped !== undefined
    }
    for (const endMs = performance.now() + exposeMs; !isKnown() && performance.now() < endMs;) await Bun.sleep(100)
  }

  #waysToJoin(membership: Membership): TokenEndpoints {
    const { links, swarm, isInside } = this
    const others = membership.members.filter(({ key }) => key !== links.self)
    const ofOthers = others.flatMap(({ key }) => underlayOnly(membership.addresses(key), isInside).udp)
    // A server that has only IPv6 needs one of these among the first six.
    const rendezvous = this.rendezvous.toSpliced(4, 0, ...swarm.ipv6Rendezvous.slice(0, 2))
    return { members: tokenOrder(this.addresses.udp, ofOthers), rendezvous: [...new Set(rendezvous)] }
  }

  async #createToken(membership: Membership, keyring: Keyring, wishes: TokenOptions, ways: TokenEndpoints) {
    const clusterKey = clusterKeyPair(keyring).publicKey.toString('hex')
    const joinKey = keyring.rotation && joinKeyPair(keyring).publicKey.toString('hex')
    const dht = this.meshOptions.dht && formatDht(this.meshOptions.dht)
    return (await createToken(membership, clusterKey, ways, { ...wishes, joinKey, dht }, this.clock.nowMs())).text
  }
}

const noNodes: NodeLookup = { members: [], nodes: [], node: () => undefined, nodeNamed: () => undefined }
