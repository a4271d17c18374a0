import { membersOf } from './configuration.ts'
import type { FeedSource, Leadership, Role } from './effects.ts'
import type { Entry, Index, NodeId, Term } from './entry.ts'
import { LogView } from './log.ts'
import { Membership } from './membership.ts'
import type { FreeMessage, PromiseMessage, SnapshotMetadata } from './message.ts'
import { defaultLimits, type Limits, type RaftOptions } from './options.ts'
import type { Progress } from './progress.ts'

/** A message without what is the same in all that a node sends. */
type Unsent<M> = M extends unknown ? Omit<M, 'from' | 'term'> : never

/** What more than one concern reads or writes. */
export class State {
  readonly id: NodeId
  readonly limits: Limits
  readonly random: () => number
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

  /** Ticks since the leader was heard, or a vote given; for a leader, since its last quorum check. */
  elapsedTicks = 0
  timeoutTicks = 0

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
