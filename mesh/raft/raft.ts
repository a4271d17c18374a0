import { type Components, createComponents } from './components.ts'
import { type Configuration, type ConfigurationTarget, type Fork, isVoter, type Pairing } from './configuration.ts'
import { dispatch } from './dispatch.ts'
import type { Effects, Leadership, Persist } from './effects.ts'
import type { HardState, Index, LogPosition, NodeId } from './entry.ts'
import type { Message, SnapshotMetadata } from './message.ts'
import type { RaftOptions } from './options.ts'
import { Refusal } from './refusal.ts'
import { State } from './state.ts'

/** What a node knows, for metrics, tests and people. */
export interface RaftStatus extends Leadership {
  votedFor: NodeId | null
  commit: Index
  applied: Index
  base: LogPosition
  last: LogPosition
  stable: Index
  logBytes: number
  configuration: Configuration
  configurationIndex: Index
  isChangingConfiguration: boolean
  isTransferring: boolean
  /** What the leader said is committed, whatever this node has. */
  announced: Index
  isFed: boolean
  /** Leader only: what it knows of the others. */
  progress: { id: NodeId; state: string; match: Index; next: Index; isActive: boolean }[]
}

/**
 * One node of the consensus, as a pure state machine: messages, ticks and requests go in, `takeEffects` hands out what
 * has to be done because of them. It does no I/O, reads no clock and draws no random number of its own. The driver
 * handles the effects and reports with `persisted` and `applied`. A thrown error is a broken invariant: the node must stop.
 */
export class Raft {
  /** The concerns, open to tests that break one of them on purpose. */
  readonly parts: Components
  #sequence = 0
  #hardState: HardState
  #hardStateWrites: { sequence: number; hardState: HardState }[] = []
  #leadership: Leadership

  constructor(options: RaftOptions) {
    this.parts = createComponents(new State(options))
    const { state } = this.parts
    this.#hardState = { term: state.term, votedFor: state.votedFor }
    this.#leadership = state.leadership
  }

  /**
   * The driver's timer has fired, `ticks` after time last passed. After a stall, count only the time up to the deadline and
   * set `isLate`: then no election begins before the next tick, so that what waits in the inbox is read first.
   */
  tick(isLate = false, ticks = 1): void {
    const { state, election, heartbeats, reads, snapshots, suspicion, transfer } = this.parts
    state.now += ticks
    state.previousTickAt = state.tickAt
    state.tickAt = state.now
    if (state.role !== 'leader') {
      suspicion.tick(isLate)
      election.tick(isLate)
      reads.tick()
      return
    }
    if (state.now - state.timerAt >= state.limits.electionTicks) {
      state.timerAt = state.now
      if (state.paths === undefined) election.checkQuorum()
      if ((state.role as string) !== 'leader') return
    }
    transfer.tick()
    snapshots.tick()
    heartbeats.tick(isLate)
  }

  /** Time has passed. A driver that sleeps until `ticksUntilDue` calls this before each input. */
  pass(ticks: number): void {
    this.parts.state.now += ticks
  }

  /** How long the driver may sleep if there is no input; may be infinite. Ask after `takeEffects`. Earlier ticks are harmless. */
  get ticksUntilDue(): number {
    const { state, election, heartbeats, reads, suspicion, transfer } = this.parts
    if (transfer.isUnderWay) return 1
    const dueAt = state.role === 'leader' ? heartbeats.dueAt : Math.min(election.dueAt, suspicion.dueAt, reads.dueAt)
    return Math.max(dueAt - state.now, 0)
  }

  /** The process did not run for this long. Call it before the late tick. */
  stalled(ticks: number): void {
    this.parts.suspicion.stalled(ticks)
    this.parts.election.stalled(ticks)
  }

  /** A message for this node arrived; old, doubled and reordered ones are harmless. */
  step(message: Message): void {
    const { id } = this.parts.state
    if (message.to !== id) throw new Error(`a message for ${message.to} reached ${id}`)
    dispatch(this.parts, message)
  }

  /**
   * The path to this node is lost. If it leads, this node probes it, or on fixed timing waits only for the random part of
   * the election timeout. A wrong hint costs a probe or a pre-vote. Not in the paper.
   */
  disconnected(node: NodeId): void {
    const { state, election, heartbeats } = this.parts
    const progress = state.progress.get(node)
    // The heartbeat starts the time after which the voter stops counting for the quorum.
    if (progress?.isSlow && progress.isActive && isVoter(state.membership.current, node)) heartbeats.greet(node)
    election.disconnected(node)
  }

  /** A path to this node has appeared, or the node has restarted. Back-offs end. */
  reachable(node: NodeId): void {
    const { state, election, heartbeats, suspicion } = this.parts
    if (isVoter(state.membership.current, node)) election.endBackoff()
    if (state.role === 'leader') heartbeats.greet(node)
    else suspicion.reachable(node)
  }

  /** The driver stops. Returns the messages by which a leader resigns, since its links may stay up. No input may follow. */
  farewell(): Message[] {
    const { state, election } = this.parts
    state.sendNow = []
    election.resign()
    return state.sendNow
  }

  /** On the leader, sends a heartbeat to every member and restarts their intervals. */
  pulse(mayBeRoutine = true): void {
    if (this.parts.state.role === 'leader') this.parts.heartbeats.pulse(mayBeRoutine)
  }

  /**
   * Whether a node waits for proposals. For this node's own id, the leader's silence then raises an alarm. For another node,
   * whose proposals this leader holds, that node gets receipts.
   */
  setProposing(node: NodeId, isProposing: boolean): void {
    const { state, reads, suspicion } = this.parts
    if (node === state.id) suspicion.isProposing = isProposing
    const progress = state.progress.get(node)
    if (progress !== undefined) progress.isProposing = isProposing
    reads.noteWaiting(node)
  }

  /** The driver tells this node that its proposal is committed, or was told so by this node. That also serves as a receipt. */
  proposalCommitted(peer: NodeId): void {
    const { state, replication, suspicion } = this.parts
    const progress = state.progress.get(peer)
    if (progress !== undefined) progress.sentAt = state.now
    replication.hurryCommit(peer)
    suspicion.received(peer, state.role !== 'leader')
    if (state.role === 'follower' && state.leader === peer) suspicion.clear()
  }

  /** A learner that this node feeds is reading or writing, so this node needs all commits promptly for this long. */
  hurry(ticks: number): void {
    this.parts.follower.hurry(ticks)
  }

  /** Appends a command to the leader's log. The position is where it stands if it is ever committed. `mayWait`: followers may learn of its commit late. */
  propose(data: Uint8Array, mayWait = false): LogPosition | Refusal {
    const { state, replication } = this.parts
    const refusal = this.#refuseProposal()
    if (refusal !== undefined) return refusal
    if (data.byteLength > state.limits.maxEntryBytes) {
      return new Refusal(
        'TooLarge',
        `${data.byteLength} bytes, at most ${state.limits.maxEntryBytes} fit into an entry`,
      )
    }
    if (replication.isFull) {
      const waiting = state.log.lastIndex - state.commit
      return new Refusal('Overloaded', `${waiting} entries are already waiting to be committed: try again later`)
    }
    const { index, term } = replication.append('command', data, mayWait)
    return { index, term }
  }

  /** Asks for a linearizable read; `Effects.reads` answers every ticket up to the one it names. Any node may ask. */
  readIndex(): number {
    return this.parts.reads.read()
  }

  /** Begins the change to these voters and learners; two configuration entries when voters change, one otherwise. */
  proposeConfiguration(target: ConfigurationTarget): LogPosition | Refusal {
    const entry = this.#refuseProposal() ?? this.parts.changes.propose(target)
    return entry instanceof Refusal ? entry : { index: entry.index, term: entry.term }
  }

  /** Makes this node the only voter, after the arbiter has granted it this pairing. False if the pairing has ended meanwhile. */
  takeOver(granted: Pairing, fork?: Fork): boolean {
    return this.parts.changes.takeOver(granted, fork)
  }

  /** Hands leadership to a voter. Undefined: it has begun; the outcome shows in `Effects.leadership`. */
  transferLeadership(to: NodeId): Refusal | undefined {
    return this.#refuseProposal() ?? this.parts.transfer.begin(to)
  }

  /** The writes of this record and of all before it are durable. */
  persisted(sequence: number): void {
    const { state, election, replication } = this.parts
    state.log.saved(sequence)
    while (this.#hardStateWrites[0] !== undefined && this.#hardStateWrites[0].sequence <= sequence) {
      const { term, votedFor } = this.#hardStateWrites.shift()!.hardState
      if (votedFor === state.id) election.ownVoteIsDurable(term)
    }
    if (state.role === 'leader') replication.advanceCommit()
  }

  /** The driver's state machine has applied entries up to this index. */
  applied(index: Index): void {
    const { state } = this.parts
    if (index > state.delivered) throw new Error(`applied ${index}, but only ${state.delivered} was handed out`)
    state.applied = Math.max(state.applied, index)
  }

  /**
   * After `Effects.feed` said `elsewhere`: from now on the driver gets committed entries from peers and reports them with `fed`;
   * what was handed out before is to be applied first. False: not now. Ends when `Effects.feed` says `leader`.
   */
  beginFeed(): boolean {
    return this.parts.feed.begin()
  }

  /** Everything up to this position is committed, applied, and durable below. */
  fed(position: LogPosition): void {
    this.parts.feed.took(position)
  }

  /** No peer gives anything: the leader is asked for entries. */
  declineFeed(): void {
    this.parts.feed.decline()
  }

  /** Forgets log entries up to this index; the state that has applied them must be durable. */
  compact(index: Index): void {
    const { state } = this.parts
    if (index > state.applied) throw new Error(`cannot compact up to ${index}: only ${state.applied} is applied`)
    state.log.compact(index)
    state.membership.compact(index)
  }

  /** What a snapshot of the state after this index stands for. Undefined when the log no longer knows that index. */
  snapshotMetadata(index: Index): SnapshotMetadata | undefined {
    return this.parts.state.snapshotAt(index)
  }

  /** For a median round trip that changed: see "Consensus" in the design. */
  setElectionTicks(electionTicks: number): void {
    const { state } = this.parts
    state.limits.electionTicks = electionTicks
    state.drawTimeout()
  }

  /** Of the log in memory. Unlike `status`, it costs the same however many members there are. */
  get tail(): Pick<RaftStatus, 'base' | 'logBytes'> {
    const { log } = this.parts.state
    return { base: log.base, logBytes: log.sizeBytes }
  }

  /** Much cheaper than `status`. */
  get summary(): Pick<RaftStatus, 'leader' | 'configuration'> {
    const { leader, membership } = this.parts.state
    return { leader, configuration: membership.current }
  }

  get status(): RaftStatus {
    const { state, changes, transfer } = this.parts
    const { log, membership } = state
    const progress = [...state.progress].map(([id, { state, match, fed, next, isActive }]) => ({
      id,
      state,
      match: state === 'fed' ? fed : match,
      next,
      isActive,
    }))
    return {
      ...state.leadership,
      votedFor: state.votedFor,
      commit: state.commit,
      applied: state.applied,
      ...this.tail,
      last: { index: log.last.index, term: log.last.term },
      stable: log.stable,
      configuration: membership.current,
      configurationIndex: membership.index,
      isChangingConfiguration: changes.isPending,
      isTransferring: transfer.isUnderWay,
      announced: state.announced,
      isFed: state.isFed,
      progress,
    }
  }

  /** Everything to be done since the last call; undefined when there is nothing. Call it after a batch of inputs. */
  takeEffects(): Effects | undefined {
    const { state, replication, reads, suspicion } = this.parts
    if (state.role === 'leader') replication.flush()
    reads.flush()
    suspicion.flush()
    const sequence = ++this.#sequence
    const effects: Effects = {
      sequence,
      sendNow: state.sendNow,
      persist: this.#takePersist(sequence),
      send: state.send,
      apply: state.takeCommitted(),
      reads: reads.take(),
      feed: state.feed,
      leadership: this.#takeLeadership(),
    }
    state.feed = undefined
    state.sendNow = []
    state.send = []
    return isEmpty(effects) ? undefined : effects
  }

  #takePersist(sequence: number): Persist | undefined {
    const { state } = this.parts
    const { term, votedFor } = state
    const hasVoted = term !== this.#hardState.term || votedFor !== this.#hardState.votedFor
    const { truncateFrom, entries } = state.log.unsaved()
    // What follows cannot stand on the disk without what it stands on.
    const isNewBase = state.isBaseUnsaved && entries.length > 0
    const { installed: snapshot = isNewBase ? this.snapshotMetadata(state.log.base.index) : undefined } = state
    const isClean = !hasVoted && truncateFrom === undefined && entries.length === 0
    if (isClean && snapshot === undefined) return undefined
    if (hasVoted) {
      this.#hardState = { term, votedFor }
      this.#hardStateWrites.push({ sequence, hardState: this.#hardState })
    }
    state.log.saving(sequence)
    state.installed = undefined
    if (isNewBase) state.isBaseUnsaved = false
    return { hardState: hasVoted ? this.#hardState : undefined, snapshot, truncateFrom, entries }
  }

  #takeLeadership(): Leadership | undefined {
    const { role, term, leader } = this.parts.state
    const { role: oldRole, term: oldTerm, leader: oldLeader } = this.#leadership
    if (role === oldRole && term === oldTerm && leader === oldLeader) return undefined
    this.#leadership = { role, term, leader }
    return this.#leadership
  }

  #refuseProposal(): Refusal | undefined {
    const { state, transfer } = this.parts
    if (state.role !== 'leader') {
      const where = state.leader === null ? 'no leader is known' : `${state.leader} leads`
      return new Refusal('NotLeader', `this node is not the leader: ${where}`, state.leader)
    }
    if (transfer.isUnderWay) return new Refusal('Transferring', 'leadership is being handed over: try again')
    return undefined
  }
}

function isEmpty(effects: Effects): boolean {
  const { sendNow, persist, send, apply, reads, feed, leadership } = effects
  const lists = sendNow.length + send.length + apply.length
  return lists === 0 && persist === undefined && reads === undefined && feed === undefined && leadership === undefined
}
