import { Reconciler } from '../concurrency/reconciler.ts'
import type { Consensus, ConsensusStatus } from '../consensus/consensus.ts'
import type { MemberDiscovery } from '../identity/member.ts'
import type { Membership } from '../identity/membership.ts'
import type { Links, PeerAddresses, PeerKey } from '../link/links.ts'
import type { Logger } from '../logger/logger.ts'
import { votersOf } from '../raft/configuration.ts'
import type { LinkPlanner } from '../route/link-planner.ts'
import { type KnownPeers, maxRendezvous, writeKnownPeers } from './known-peers.ts'
import type { NodeMesh } from './node-mesh.ts'
import { topologyOf } from './topology.ts'

/** What `PeerSync` needs of a node's connections. */
export interface SyncedNetwork
  extends Pick<NodeMesh, 'remembered' | 'finding' | 'addresses' | 'rendezvous' | 'setPeers' | 'onChange'> {
  links: Pick<Links, 'self'>
}

export interface PeerSyncOptions {
  network: SyncedNetwork
  consensus: Pick<Consensus, 'participants' | 'onCheck'> & {
    status: Pick<ConsensusStatus, 'leader' | 'configuration'>
    tree: { planner: Pick<LinkPlanner, 'setTopology' | 'standing' | 'onChange'> }
  }
  membership: Membership
  /** Where peers are remembered for the next start. */
  file: string
  log: Logger
  /** Called once when this node is no longer a member. */
  removed(): void
}

/** The interval for polling whether a removed member is still in the Raft configuration, which has no change event. */
const recheckMs = 2000
const announcePauseMs = 3000

/** Tells the mesh who the members are, announces this node's addresses, and stores the peers on disk for the next start. */
export class PeerSync {
  readonly #options: PeerSyncOptions
  readonly #stopWatching: (() => void)[]
  #addresses = ''
  /** Without quorum an announcement may fail for a long time, so each error is logged once. */
  #lastError = ''
  readonly #announcer = new Reconciler({
    reconcile: () => this.#announce(),
    failed: ({ message }) => {
      if (message !== this.#lastError) this.#options.log.debug('addresses cannot be announced yet', { error: message })
      this.#lastError = message
    },
    retry: announcePauseMs,
    delaysWakeAfterFailure: true,
  })
  #recheck: ReturnType<typeof setTimeout> | undefined
  #written = ''
  #writing: Promise<void> = Promise.resolve()
  #wasMember: boolean

  constructor(options: PeerSyncOptions) {
    const { membership, network, consensus } = options
    this.#options = options
    this.#wasMember = membership.member(network.links.self) !== undefined
    this.#stopWatching = [
      membership.onChange(() => this.#membersChanged()),
      network.onChange(() => this.#findingChanged()),
      consensus.tree.planner.onChange(() => this.#remember(this.#peers())),
      consensus.onCheck(() => this.#rememberVoters()),
    ]
    this.#membersChanged()
    this.#findingChanged()
  }

  async stop(): Promise<void> {
    for (const stop of this.#stopWatching) stop()
    clearTimeout(this.#recheck)
    await this.#announcer.stop()
    await this.#writing
  }

  #membersChanged(): void {
    const { membership, network, consensus, removed } = this.#options
    const isMember = membership.member(network.links.self) !== undefined
    if (this.#wasMember && !isMember) removed()
    this.#wasMember = isMember
    // An outdated announcement can be applied after the current one was skipped as unchanged.
    if (isMember && this.#addresses !== '') this.#announcer.wakeAfter(announcePauseMs)
    consensus.tree.planner.setTopology(topologyOf(membership))
    const peers = this.#peers()
    this.#remember(peers)
    const linked = this.#withParticipants(peers)
    network.setPeers(linked)
    clearTimeout(this.#recheck)
    if (linked.size > peers.size) this.#recheck = setTimeout(() => this.#membersChanged(), recheckMs)
  }

  /** The other members. */
  #peers(): Map<PeerKey, PeerAddresses> {
    const { membership, network } = this.#options
    const others = membership.admitted.filter(({ key }) => key !== network.links.self)
    return new Map(others.map(({ key }) => [key, membership.addresses(key)]))
  }

  /** Removed members stay linked while they are in the Raft configuration, so that they learn of their removal. */
  #withParticipants(peers: Map<PeerKey, PeerAddresses>): Map<PeerKey, PeerAddresses> {
    const { consensus, network } = this.#options
    const all = new Map(peers)
    for (const key of consensus.participants) {
      if (key !== network.links.self && !all.has(key)) all.set(key, { udp: [], webSocket: [] })
    }
    return all
  }

  #rememberVoters(): void {
    const { consensus, network } = this.#options
    const { remembered } = network
    const { leader, configuration } = consensus.status
    const voters = votersOf(configuration)
    if (leader === null || voters.length === 0 || `${voters}` === `${remembered.voters}`) return
    remembered.voters = [...voters]
    this.#remember(this.#peers())
  }

  #remember(peers: KnownPeers['peers']): void {
    const { file, log, network, consensus } = this.#options
    const { remembered } = network
    // A store that has not caught up yet knows no peers. The stored peers must not be lost then.
    if (peers.size === 0 && remembered.peers.size > 0) return
    const rendezvous = [...new Set([...network.rendezvous, ...remembered.rendezvous])].slice(0, maxRendezvous)
    const planned = consensus.tree.planner.standing
    const standing = planned === undefined ? remembered.standing : [...planned]
    const { voters } = remembered
    const text = JSON.stringify([...peers, rendezvous, standing, voters])
    if (text === this.#written) return
    this.#written = text
    // Writes are serialized because they use the same temporary file.
    this.#writing = this.#writing
      .then(() => writeKnownPeers(file, { peers, rendezvous, standing, voters }))
      .catch((error: Error) => log.warn('the peer list could not be saved', { error: error.message }))
  }

  #findingChanged(): void {
    const { network } = this.#options
    this.#remember(this.#peers())
    const text = JSON.stringify({ addresses: network.addresses, finding: network.finding })
    if (text === this.#addresses) return
    this.#addresses = text
    this.#announcer.wake()
  }

  async #announce(): Promise<void> {
    const { network, membership } = this.#options
    const { addresses, finding } = JSON.parse(this.#addresses) as { addresses: PeerAddresses; finding: MemberDiscovery }
    await membership.announce(network.links.self, addresses, finding)
    this.#lastError = ''
  }
}
