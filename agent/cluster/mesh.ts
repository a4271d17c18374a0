import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import { keyPair } from 'hypercore-crypto'
import { type Clock, systemClock } from '../../mesh/clock/clock.ts'
import { Consensus, type ConsensusOptions } from '../../mesh/consensus/consensus.ts'
import { clusterKeyPair } from '../../mesh/identity/cluster-key.ts'
import type { Keyring } from '../../mesh/identity/keyring.ts'
import type { Membership } from '../../mesh/identity/membership.ts'
import type { NodeKey } from '../../mesh/identity/node-key.ts'
import { createPrivateDirectory } from '../../mesh/identity/private-file.ts'
import { lineageOf } from '../../mesh/identity/rejoin/invitation.ts'
import type { RejoinService } from '../../mesh/identity/rejoin/serve-rejoins.ts'
import type { JoinService } from '../../mesh/identity/serve-joins.ts'
import { closeQuietly } from '../../mesh/link/first-to-open.ts'
import type { PeerKey } from '../../mesh/link/links.ts'
import { classIn } from '../../mesh/store/operation.ts'
import { ChecksumExchange } from '../../mesh/store/replicated/checksum-exchange.ts'
import { LocalState } from '../../mesh/store/replicated/local-state.ts'
import type { ClusterIdentity } from './join-or-create.ts'
import { type GuestService, NodeMesh, openTransports, type TransportSources, type Transports } from './node-mesh.ts'
import { holdsSecret, isNodeHeartbeat, isRenewal } from './write-kinds.ts'

export interface MeshSources extends ClusterIdentity, TransportSources, Pick<ConsensusOptions, 'arbiterNamed'> {}

/** A full peer's connections, and consensus over them. It is opened before the log and the store. */
export class Mesh extends NodeMesh {
  /** Sends snapshots of this node's state to other nodes, and receives theirs. */
  readonly state: LocalState
  /** Compares this node's state with that of others, each minute. */
  readonly checksums: ChecksumExchange
  readonly consensus: Consensus
  readonly clock: Clock
  /** The members, and the services that admit new and former nodes. All are set once the store is open. */
  membership: Membership | undefined
  joins: JoinService | undefined
  rejoins: RejoinService | undefined
  /** Serves the clients of `skein connect`. */
  userGuests: GuestService | undefined
  /** On the leader: the edge nodes that have just failed a probe. */
  failedEdges: () => readonly PeerKey[] = () => []
  /** On the leader: when each edge node was last known to work (`clock.monotonicMs()`). */
  edgesAlive: () => ReadonlyMap<PeerKey, number> = () => new Map()

  private constructor(sources: MeshSources, opened: Transports, failed: (error: Error) => void) {
    const { directory, nodeKey, keyring, log } = sources
    super(sources, opened, clusterKeyPair(keyring).publicKey)
    const { links } = opened
    this.state = new LocalState(directory.view, log.child('store'))
    this.checksums = new ChecksumExchange({
      links,
      generation: keyring.operations.generation,
      leader: () => this.consensus.status.leader,
      logger: log.child('store'),
      differs: (reason) => this.state.store?.stop(reason),
      hasDiverged: (peer) => this.consensus.pair.divergence(peer) !== undefined,
    })
    this.consensus = new Consensus({
      state: this.state,
      ...logIdentity(nodeKey, keyring),
      directory: directory.operationsLog,
      links,
      tunnels: this.tunnels,
      clock: systemClock,
      logger: log.child('store'),
      arbiterNamed: sources.arbiterNamed,
      mayWait: isNodeHeartbeat,
      mayDelay: isRenewal,
      batchClassOf: classIn,
      isSecret: holdsSecret,
      leadershipChanged: (changed) => this.leadership.change(changed),
      failed,
    })
    this.clock = this.consensus.clock
  }

  /**
   * Opens every transport. No link is established before `setPeers`. Rejects if a transport cannot listen. `failed` is
   * called when the log has stopped and needs a restart of the node.
   */
  static async open(sources: MeshSources, failed: (error: Error) => void): Promise<Mesh> {
    await createPrivateDirectory(dirname(sources.directory.view))
    let mesh: Mesh | undefined
    const serviceOf = (key: Buffer) =>
      [mesh?.lockedGuests, mesh?.userGuests, mesh?.rejoins].find((one) => one?.isAllowed(key))
    const opened = await openTransports(sources, {
      keyPair: clusterKeyPair(sources.keyring),
      isAllowed: (key) => Boolean(mesh?.joins?.isKnownToken(key.toString('hex')) || serviceOf(key)),
      accept(stream, from, path = { host: from }) {
        const service = serviceOf(stream.remotePublicKey)
        if (mesh?.joins?.isKnownToken(stream.remotePublicKey.toString('hex'))) mesh.joins.accept(stream)
        else if (service) service.accept(stream, () => path.host)
        else closeQuietly(stream)
      },
    })
    mesh = new Mesh(sources, opened, failed)
    await mesh.startDiscovery()
    return mesh
  }

  get skewMs(): number | undefined {
    return this.consensus.status.skewMs
  }

  get featureLevel(): number {
    return this.consensus.status.featureLevel
  }

  override live(): void {
    super.live()
    this.consensus.live()
  }

  override stop(): Promise<void> {
    return super.stop(() => this.consensus.close())
  }
}

/** The keys that identify the replicated log and this node in it. */
export function logIdentity(nodeKey: NodeKey, keyring: Keyring) {
  const { seed, generation } = keyring.operations
  return {
    id: keyPair(Buffer.from(nodeKey.seed, 'hex')).publicKey.toString('hex'),
    seed: Buffer.from(seed, 'hex'),
    generation,
    lineage: lineageOf(keyring),
    secret: digest('skein raft log', nodeKey.seed),
    cluster: clusterKeyPair(keyring).publicKey.toString('hex'),
  }
}

/** Derives a value from a secret without revealing the secret. */
function digest(purpose: string, secret: string): Buffer {
  return createHash('sha256').update(purpose).update(secret).digest()
}
