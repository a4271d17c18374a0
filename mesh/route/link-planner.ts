import type { Clock } from '../clock/clock.ts'
import type { LinkPlan, Links, PeerKey } from '../link/links.ts'
import type { Router } from './router.ts'
import { type PlacedMember, placeInTree, type TreePlace } from './tree-plan.ts'

/** The members, as the replicated state lists them. */
export interface Topology {
  /** In the order of their member numbers. */
  members: readonly PlacedMember[]
  wantedVoters: number
}

/** This node's view of the Raft cluster. */
export interface RaftView {
  /** Empty if they are not known. */
  voters: readonly PeerKey[]
  leader: PeerKey | null
  term: number
}

interface LinkPlannerOptions {
  links: Links
  router: Router
  clock: Clock
  tickMs: number
}

/** A voter withdraws its term after this long without a leader. An ordinary election is shorter. */
const leaderlessTicks = 30
/** After this long without a route to the leader, a node also links to all voters and public members. */
const searchTicks = 50
/** After this long, it also tries other members, and reports idle links as down. */
const isolatedTicks = 200
/** An isolated node tries the members with the lowest numbers, where others look too, and a few more in turn. */
const [firstMembers, rotatingMembers, rotationTicks] = [5, 3, 300]
/** The time between the searches of two nodes that take turns. */
const turnTicks = 20

/** Decides which links stay open: those of this node's place in the tree, and more while it cannot reach the leader. */
export class LinkPlanner {
  readonly #options: LinkPlannerOptions
  #topology: Topology | undefined
  /** Derived from the topology once, because `check` runs every second. */
  #keys: Record<'all' | 'relays' | 'gone', PeerKey[]> = { all: [], relays: [], gone: [] }
  #raft: RaftView = { voters: [], leader: null, term: 0 }
  #place: TreePlace | undefined
  /** The inputs that `#place` was computed from. */
  #placedFor: { topology?: Topology; voters: string } = { voters: '' }
  /** The peers to use until the state is open. */
  #initial: { standing: readonly PeerKey[]; all: readonly PeerKey[] } | undefined
  #leader = { term: 0, seenMs: 0 }
  #routedMs: number
  #wasRouted = false
  #position = ''
  #plan = ''
  readonly #watchers = new Set<() => void>()

  constructor(options: LinkPlannerOptions) {
    this.#options = options
    this.#routedMs = options.clock.monotonicMs()
    options.router.listen({ changed: () => this.check() })
  }

  /** The links of this node's place in the tree. Undefined if it has none, and keeps all links open. */
  get standing(): ReadonlySet<PeerKey> | undefined {
    return this.#place?.standing
  }

  /** Calls when `standing` may have changed, until the returned function is called. */
  onChange(changed: () => void): () => void {
    this.#watchers.add(changed)
    return () => this.#watchers.delete(changed)
  }

  /** Sets the links to open before the members are known: those of the last run, or else any few. */
  begin(all: readonly PeerKey[], standing: readonly PeerKey[] = all.slice(0, firstMembers)): void {
    this.#initial = { standing, all }
    this.check()
  }

  setTopology(topology: Topology): void {
    this.#topology = topology
    const keysOf = (is: (member: PlacedMember) => boolean): PeerKey[] =>
      topology.members.filter(is).map(({ key }) => key)
    this.#keys = {
      all: keysOf(() => true),
      relays: keysOf(({ listens, isGone }) => listens && !isGone),
      gone: keysOf(({ isGone }) => isGone),
    }
    this.check()
  }

  setRaft(raft: RaftView): void {
    this.#raft = raft
    this.check()
  }

  /** To be called about once a second. */
  check(): void {
    const { links, router } = this.#options
    const voters = this.#raft.voters.length > 0 ? this.#raft.voters : router.table.offeredVoters
    this.#placeSelf(voters)
    const { leader } = this.#raft
    const position = { voters: this.#raft.voters, leader, term: this.#term(), uplinks: this.#place?.ranking ?? [] }
    const positionText = JSON.stringify(position)
    if (positionText !== this.#position) router.setPosition(position)
    this.#position = positionText
    const plan = this.#linkPlan(voters)
    const planText = JSON.stringify(plan && [[...plan.standing], [...plan.absent], plan.relays])
    if (planText === this.#plan) return
    this.#plan = planText
    links.setPlan(plan)
  }

  #placeSelf(voters: readonly PeerKey[]): void {
    const { self } = this.#options.links
    const topology = this.#topology
    if (this.#placedFor.topology === topology && this.#placedFor.voters === voters.join()) return
    this.#placedFor = { topology, voters: voters.join() }
    const isPlaced = topology !== undefined && voters.length > 0 && topology.members.some(({ key }) => key === self)
    this.#place = isPlaced ? placeInTree(self, { ...topology, voters }) : undefined
    for (const changed of this.#watchers) changed()
  }

  /** The term of the leader that this node is or has a link to, or 0 if there has been none for some seconds. */
  #term(): number {
    const { links, router, clock, tickMs } = this.#options
    const { leader, term } = this.#raft
    const nowMs = clock.monotonicMs()
    if (leader === links.self || (leader !== null && router.table.isUp(leader))) this.#leader = { term, seenMs: nowMs }
    return nowMs - this.#leader.seenMs < leaderlessTicks * tickMs ? this.#leader.term : 0
  }

  /**
   * A lost quorum or a power cut affects all nodes at once, and their dials would overload the voters and the rendezvous.
   * So they take turns, except for a node that has lost its own site's uplinks.
   */
  #patienceTicks(all: readonly PeerKey[]): number {
    const { links, router } = this.#options
    const neighbours = this.#topology?.members.find(({ key }) => key === links.self)?.neighbours ?? []
    const hasUplink = this.#place?.uplinks.some((peer) => router.table.isUp(peer) && !neighbours.includes(peer))
    if (this.#wasRouted && !hasUplink && router.parent === undefined) return 0
    return Math.max(0, all.filter((key) => key < links.self).length - firstMembers) * turnTicks
  }

  #linkPlan(voters: readonly PeerKey[]): LinkPlan | undefined {
    const { router, clock, tickMs } = this.#options
    const members = this.#topology?.members ?? []
    const own = this.#place?.standing ?? this.#initial?.standing
    const { offer, offeredVoters } = router.table
    const nowMs = clock.monotonicMs()
    const isRouted = (offer?.term ?? 0) > 0
    if (isRouted) this.#routedMs = nowMs
    this.#wasRouted ||= isRouted
    if (own === undefined) return undefined
    const { relays, gone } = this.#keys
    const all = members.length > 0 ? this.#keys.all : (this.#initial?.all ?? [])
    const lostTicks = isRouted ? 0 : (nowMs - this.#routedMs) / tickMs - this.#patienceTicks(all)
    const standing = new Set(own)
    const absent = new Set([...gone, ...(offer?.unreachable ?? [])])
    if (lostTicks >= searchTicks) {
      for (const peer of [...voters, ...offeredVoters, ...relays.slice(0, firstMembers)]) standing.add(peer)
    }
    if (lostTicks >= isolatedTicks || (lostTicks >= searchTicks && voters.length === 0)) {
      const turn = Math.floor(lostTicks / rotationTicks) * rotatingMembers
      const rotating = all.slice(0, rotatingMembers).map((_, at) => all[(firstMembers + turn + at) % all.length]!)
      for (const peer of [...all.slice(0, firstMembers), ...rotating]) standing.add(peer)
      for (const peer of all) absent.add(peer)
    }
    return { standing, absent, relays }
  }
}
