import { membersOf } from './configuration.ts'
import type { FeedSource, Leadership, Role } from './effects.ts'
import type { Entry, Index, NodeId, Term } from './entry.ts'
import { LogView } from './log.ts'
import { Membership } from './membership.ts'
import type { FreeMessage, PromiseMessage, SnapshotMetadata } from './message.ts'
import { defaultLimits, type Limits, type Paths, type RaftOptions } from './options.ts'
import type { Progress } from './progress.ts'

/** A message without what is the same in all that a node sends. */
type Unsent<M> = M extends unknown ? Omit<M, 'from' | 'term'> : never

/** On a fast line, the time that a node has to respond. */
const minResponseTicks = 2
/** Election timeouts of silence after which a node is tried only as often as an idle learner. */
const backoffTimeouts = 3

/** What more than one concern reads or writes. */
export class State {
  readonly id: NodeId
  readonly limits: Limits
  readonly random: () => number
  readonly paths: Paths | undefined
  readonly log: LogView
  readonly membership: Membership

  term: Term
  votedFor: NodeId | null
  role: Role = 'follower'
  leader: NodeId | null = null

  commit: Index
  /** Handed out to be applied. */
  delivered: Index
  /** Reported as applied. */
  applied: Index

  /** Ticks since the start; may be fractional. All fields named `...At` or `...Since` are on this scale. */
  now = 0
  tickAt = 0
  previousTickAt = 0
  /** When the leader was heard, or a vote given; for a leader, its last quorum check. */
  timerAt = 0
  timeoutTicks = 0
  /** The heartbeat interval that this term's leader announced; 0 on fixed timing. */
  leaderTicks = 0

  /** What the leader knows of the others; empty otherwise. */
  readonly progress = new Map<NodeId, Progress>()
  /** Those of them that are not `fed`: all that a write has to look at, however many learners there are. */
  readonly supplied = new Map<NodeId, Progress>()

  send: PromiseMessage[] = []
  sendNow: FreeMessage[] = []
  installed: SnapshotMetadata | undefined

  /** Committed entries come from elsewhere: none is taken from the leader, none handed out. */
  isFed = false
  /** For the driver to do. */
  feed: FeedSource | undefined
  /** What the leader said is committed, whatever this node has of it. */
  announced: Index
  /** The log in memory begins where no write has said yet. */
  isBaseUnsaved = false

  constructor(options: RaftOptions) {
    const { id, base, entries = [], hardState, random } = options
    this.id = id
    this.limits = { ...defaultLimits, ...options.limits }
    this.random = random
    this.paths = options.paths
    this.log = new LogView(base, entries)
    this.membership = new Membership(base.index, base.configuration)
    this.membership.append(entries)
    this.term = Math.max(hardState?.term ?? 0, this.log.last.term)
    this.votedFor = this.term === hardState?.term ? hardState.votedFor : null
    this.applied = options.applied ?? base.index
    if (this.applied < base.index || this.applied > this.log.lastIndex) {
      throw new Error(`the state has applied ${this.applied}, the log has ${base.index + 1} to ${this.log.lastIndex}`)
    }
    this.delivered = this.applied
    this.commit = Math.max(this.applied, options.committed ?? 0)
    this.announced = this.commit
    this.drawTimeout()
  }

  /** Every member of the configuration but this node, sorted. */
  get peers(): NodeId[] {
    return membersOf(this.membership.current).filter((id) => id !== this.id)
  }

  /** This node follows a leader that sends it slow heartbeats. */
  get isLeaderSlow(): boolean {
    return this.leaderTicks > 0 && this.leader !== null
  }

  /** Without a measurement, a tenth of the election timeout, which the driver derives from the median round trip. */
  roundTripTicks(node: NodeId | null): number {
    return (node === null ? undefined : this.paths?.roundTripTicks(node)) ?? this.limits.electionTicks / 10
  }

  /** The time after which a response from this node is late. */
  responseTicks(node: NodeId | null): number {
    const roundTripTicks = this.roundTripTicks(node)
    return roundTripTicks + Math.max(minResponseTicks, roundTripTicks)
  }

  /** The pause before the next attempt to reach a silent node. It equals the silence so far, so it doubles. */
  retryTicks(silentTicks: number, minTicks: number, maxTicks: number): number {
    if (silentTicks > backoffTimeouts * this.limits.electionTicks) return this.limits.slowLearnerTicks
    return Math.min(Math.max(silentTicks, minTicks), maxTicks)
  }

  get leadership(): Leadership {
    return { role: this.role, term: this.term, leader: this.leader }
  }

  /** What a snapshot of the state after this index stands for. Undefined when the log no longer knows that index. */
  snapshotAt(index: Index): SnapshotMetadata | undefined {
    const term = this.log.term(index)
    return term === undefined ? undefined : { index, term, configuration: this.membership.at(index) }
  }

  /** The leader's state takes the place of this one, and of the whole log. */
  install(snapshot: SnapshotMetadata): void {
    this.log.restore(snapshot)
    this.membership.restore(snapshot.index, snapshot.configuration)
    this.commit = snapshot.index
    this.delivered = snapshot.index
    this.applied = snapshot.index
    this.installed = snapshot
    this.isBaseUnsaved = false
  }

  drawTimeout(): void {
    const { electionTicks } = this.limits
    this.timeoutTicks = electionTicks + Math.floor(this.random() * electionTicks)
  }

  free(message: Unsent<FreeMessage>): void {
    this.sendNow.push({ ...message, from: this.id, term: this.term } as FreeMessage)
  }

  promise(message: Unsent<PromiseMessage>): void {
    this.send.push({ ...message, from: this.id, term: this.term } as PromiseMessage)
  }

  /** Committed, durable here, and within the bound of what is handed out at once. */
  takeCommitted(): Entry[] {
    if (this.isFed) return []
    const until = Math.min(this.commit, this.log.stable, this.applied + this.limits.maxApplyingEntries)
    const entries = this.log.slice(this.delivered + 1, until, Number.POSITIVE_INFINITY)
    this.delivered += entries.length
    return entries
  }
}
