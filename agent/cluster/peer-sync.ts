import type { Consensus, ConsensusStatus } from '../../mesh/consensus/consensus.ts'
import type { MemberDiscovery } from '../../mesh/identity/member.ts'
import type { Membership } from '../../mesh/identity/membership.ts'
import type { Links, PeerAddresses, PeerKey } from '../../mesh/link/links.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { votersOf } from '../../mesh/raft/configuration.ts'
import type { LinkPlanner } from '../../mesh/route/link-planner.ts'
import type { DirectTransport } from '../../mesh/swarm/direct/direct-transport.ts'
import { formatEndpoint } from '../../mesh/swarm/endpoint.ts'
import type { SwarmTransport } from '../../mesh/swarm/swarm-transport.ts'
import { Reconciler } from '../framework/reconciler.ts'
import type { MeshOptions } from './flags.ts'
import { type KnownPeers, maxRendezvous, writeKnownPeers } from './known-peers.ts'
import type { Mesh } from './mesh.ts'
import { hostAddresses, reachableAt } from './own-addresses.ts'
import { topologyOf } from './topology.ts'

/** What `PeerSync` needs of the mesh. */
export interface SyncedMesh extends Pick<Mesh, 'remembered' | 'finding' | 'isInside' | 'setPeers' | 'onChange'> {
  links: Pick<Links, 'self'>
  consensus: Pick<Consensus, 'participants' | 'onCheck'> & {
    status: Pick<ConsensusStatus, 'leader' | 'configuration'>
    tree: { planner: Pick<LinkPlanner, 'setTopology' | 'standing' | 'onChange'> }
  }
  swarm: Pick<SwarmTransport, 'rendezvous'>
  direct: Pick<DirectTransport, 'mapped'>
}

export interface PeerSyncOptions {
  mesh: SyncedMesh
  membership: Membership
  options: MeshOptions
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
    const { membership, mesh } = options
    this.#options = options
    this.#wasMember = membership.member(mesh.links.self) !== undefined
    this.#stopWatching = [
      membership.onChange(() => this.#membersChanged()),
      mesh.onChange(() => this.#findingChanged()),
      mesh.consensus.tree.planner.onChange(() => this.#remember(this.#peers())),
      mesh.consensus.onCheck(() => this.#rememberVoters()),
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
    const { membership, mesh, removed } = this.#options
    const isMember = membership.member(mesh.links.self) !== undefined
    if (this.#wasMember && !isMember) removed()
    this.#wasMember = isMember
    // An outdated announcement can be applied after the current one was skipped as unchanged.
    if (isMember && this.#addresses !== '') this.#announcer.wakeAfter(announcePauseMs)
    mesh.consensus.tree.planner.setTopology(topologyOf(membership))
    const peers = this.#peers()
    this.#remember(peers)
    const linked = this.#withParticipants(peers)
    mesh.setPeers(linked)
    clearTimeout(this.#recheck)
    if (linked.size > peers.size) this.#recheck = setTimeout(() => this.#membersChanged(), recheckMs)
  }

  /** The other members. */
  #peers(): Map<PeerKey, PeerAddresses> {
    const { membership, mesh } = this.#options
    const others = membership.admitted.filter(({ key }) => key !== mesh.links.self)
    return new Map(others.map(({ key }) => [key, membership.addresses(key)]))
  }

  /** Removed members stay linked while they are in the Raft configuration, so that they learn of their removal. */
  #withParticipants(peers: Map<PeerKey, PeerAddresses>): Map<PeerKey, PeerAddresses> {
    const { consensus, links } = this.#options.mesh
    const all = new Map(peers)
    for (const key of consensus.participants) {
      if (key !== links.self && !all.has(key)) all.set(key, { udp: [], webSocket: [] })
    }
    return all
  }

  #rememberVoters(): void {
    const { consensus, remembered } = this.#options.mesh
    const { leader, configuration } = consensus.status
    const voters = votersOf(configuration)
    if (leader === null || voters.length === 0 || `${voters}` === `${remembered.voters}`) return
    remembered.voters = [...voters]
    this.#remember(this.#peers())
  }

  #remember(peers: KnownPeers['peers']): void {
    const { file, log, mesh, options } = this.#options
    const { remembered, swarm } = mesh
    // A store that has not caught up yet knows no peers. The stored peers must not be lost then.
    if (peers.size === 0 && remembered.peers.size > 0) return
    const answering = swarm.rendezvous
    const rendezvous = [...new Set([...options.rendezvous, ...answering, ...remembered.rendezvous])].slice(
      0,
      maxRendezvous,
    )
    const planned = mesh.consensus.tree.planner.standing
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
    const { options, mesh } = this.#options
    this.#remember(this.#peers())
    const mapped = mesh.direct.mapped && formatEndpoint(mesh.direct.mapped)
    const text = JSON.stringify({
      addresses: { ...reachableAt(options, hostAddresses(mesh.isInside)), mapped },
      finding: mesh.finding,
    })
    if (text === this.#addresses) return
    this.#addresses = text
    this.#announcer.wake()
  }

  async #announce(): Promise<void> {
    const { mesh, membership } = this.#options
    const { addresses, finding } = JSON.parse(this.#addresses) as { addresses: PeerAddresses; finding: MemberDiscovery }
    await membership.announce(mesh.links.self, addresses, finding)
    this.#lastError = ''
  }
}
