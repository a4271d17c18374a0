import type { ComponentInterfaces } from './component-interfaces.ts'
import { hasMajority, isVoter, votersOf } from './configuration.ts'
import type { NodeId, Term } from './entry.ts'
import type { PreVote, PreVoteResponse, RequestVote, Vote } from './message.ts'
import { Inflight, Progress } from './progress.ts'

/** Between two voters' turns in the first round of pre-votes, in addition to the time that a message takes. */
const turnTicks = 0.3

/** Who leads: pre-votes, votes, the quorum check, and the changes of role (sections 5.2 and 5.4.1, thesis 9.6, 6.2). */
export class Election {
  readonly #components: ComponentInterfaces
  /** Answers to the present campaign. */
  readonly #votes = new Map<NodeId, boolean>()
  /** The first round after the leader failed: when this node asks for pre-votes, and when the round ends. */
  #turnAt: number | undefined
  #firstRoundUntil = 0
  /** A voter that finds no quorum adds a pause to its election timeout. */
  #leaderlessSince: number | undefined
  #pauseTicks = 0
  /** A term has begun, and its winner may yet be heard. */
  #awaitsWinner = false

  constructor(components: ComponentInterfaces) {
    this.#components = components
  }

  /** When a node that does not lead needs its next tick. */
  get dueAt(): number {
    const { state, suspicion } = this.#components
    if (!this.mayBeNeeded() || (state.isLeaderSlow && !suspicion.hasFailed)) return Number.POSITIVE_INFINITY
    // Steady ticks, so that a stall is noticed, except during a long back-off.
    const steadyAt = Math.max(state.tickAt + 1, state.timerAt + this.#pauseTicks)
    return Math.min(steadyAt, this.#turnAt ?? steadyAt)
  }

  /** A tick of a node that does not lead. See `Raft.tick` for `isLate`. */
  tick(isLate: boolean): void {
    const { state, suspicion } = this.#components
    if ((state.isLeaderSlow && !suspicion.hasFailed) || !this.mayBeNeeded()) return
    // The tick that makes an election due does not start it: what is in the inbox is read before the next. A sole voter
    // has nobody to hear from.
    const isDue = !isLate && state.previousTickAt >= state.timerAt + state.timeoutTicks + this.#pauseTicks
    if (isDue || (state.role === 'follower' && this.#isSoleVoter())) this.preCampaign()
    else if (state.now >= (this.#turnAt ?? Number.POSITIVE_INFINITY)) this.#askForPreVotes()
  }

  /** Without a leader or an election, a stall can make nobody look silent, so the election timeout runs on. */
  stalled(ticks: number): void {
    const { state } = this.#components
    if (state.leader === null && !this.#awaitsWinner) state.timerAt -= ticks - 1
  }

  /**
   * The leader failed its probe or resigned. The other voters find that out at about the same time, so the first round of
   * pre-votes avoids a split vote: voters take turns in the order of their ids, and yield to a better candidate.
   */
  leaderFailed(leader: NodeId): void {
    const { state } = this.#components
    state.timerAt = state.now
    if (!this.mayBeNeeded()) return
    const before = this.#otherVoters().filter((id) => id !== leader && id < state.id)
    this.#turnAt = before.reduce((at, id) => at + turnTicks + state.roundTripTicks(id) / 2, state.now)
    this.#firstRoundUntil = state.now + state.limits.electionTicks
  }

  /** Asks whether an election could be won, so that a node that was cut off disturbs nobody. */
  preCampaign(): void {
    const { state } = this.#components
    state.leader = null
    this.#firstRoundUntil = 0
    this.#awaitsWinner = false
    this.#leaderlessSince ??= state.now
    const backsOff = state.paths !== undefined
    this.#pauseTicks = backsOff ? state.retryTicks(state.now - this.#leaderlessSince, 0, 0) : 0
    this.#askForPreVotes()
  }

  /** In the first round the node keeps its leader: if only its own line is bad, its pending requests are not disturbed. */
  #askForPreVotes(): void {
    const { state } = this.#components
    state.role = 'pre-candidate'
    this.#beginCampaign()
    this.#votes.set(state.id, true)
    for (const to of this.#otherVoters()) this.#askForPreVote(to)
    this.#tally()
  }

  #askForPreVote(to: NodeId): void {
    const { state } = this.#components
    state.free({ type: 'pre-vote', to, nextTerm: state.term + 1, last: state.log.last })
  }

  /** A new term, this node's vote for itself, which counts once it is durable, and the question to the others. */
  campaign(isTransfer: boolean): void {
    const { state } = this.#components
    this.#enterTerm(state.term + 1)
    state.votedFor = state.id
    state.role = 'candidate'
    state.leader = null
    this.#beginCampaign()
    for (const to of this.#otherVoters()) {
      state.promise({ type: 'request-vote', to, last: state.log.last, transfer: isTransfer })
    }
  }

  /** The node's own vote in this term is durable. */
  ownVoteIsDurable(term: Term): void {
    const { state } = this.#components
    if (state.role !== 'candidate' || state.term !== term) return
    this.#votes.set(state.id, true)
    this.#tally()
  }

  onPreVote(message: PreVote): void {
    const { state, heartbeats, suspicion } = this.#components
    if (state.role === 'leader') heartbeats.greet(message.from)
    if (!suspicion.defers(message)) this.answerPreVote(message)
  }

  answerPreVote({ from, nextTerm, last }: PreVote): void {
    const { state } = this.#components
    const isFirstRound = state.now < this.#firstRoundUntil
    const isTied = last.index === state.log.last.index && last.term === state.log.last.term
    const isBetter = !state.log.isUpToDate(last) || (isFirstRound && isTied && state.id < from)
    const granted = !this.hearsLeader() && nextTerm > state.term && !isBetter
    state.free({ type: 'pre-vote-response', to: from, nextTerm, granted })
    if (isBetter) this.endBackoff()
    if (!isFirstRound) return
    if (granted) {
      this.becomeFollower(state.term, state.leader)
      state.timerAt = state.now
    } else if (state.role === 'pre-candidate') {
      // The sender may have refused this node while it still heard the leader.
      this.#askForPreVote(from)
    } else {
      this.#turnAt = state.now
    }
  }

  onPreVoteResponse({ from, nextTerm, granted }: PreVoteResponse): void {
    const { state } = this.#components
    if (state.role !== 'pre-candidate' || nextTerm !== state.term + 1) return
    this.#votes.set(from, granted)
    this.#tally()
  }

  /** In the message's own term: `dispatch` has taken a newer term over, or dropped the message. */
  onRequestVote(message: RequestVote): void {
    const { state } = this.#components
    const granted = message.term === state.term && this.mayVoteFor(message.from) && state.log.isUpToDate(message.last)
    if (granted) {
      this.#awaitsWinner = true
      state.votedFor = message.from
      state.timerAt = state.now
    }
    state.promise({ type: 'vote', to: message.from, granted })
  }

  onVote({ from, granted }: Vote): void {
    if (this.#components.state.role !== 'candidate') return
    this.#votes.set(from, granted)
    this.#tally()
  }

  /** One vote a term, first come, first served. */
  mayVoteFor(candidate: NodeId): boolean {
    const { votedFor } = this.#components.state
    return votedFor === null || votedFor === candidate
  }

  /** No election is wanted: the leader was heard within the shortest election timeout (thesis 4.2.3), or has not failed a probe. */
  hearsLeader(): boolean {
    const { state, suspicion } = this.#components
    if (state.role === 'leader') return true
    if (state.isLeaderSlow) return !suspicion.hasFailed
    return state.leader !== null && state.now - state.timerAt < state.limits.electionTicks
  }

  heardLeader(): void {
    this.#awaitsWinner = false
    this.endBackoff()
    this.#endFirstRound()
    this.#components.state.timerAt = this.#components.state.now
  }

  /** An election may succeed again. */
  endBackoff(): void {
    const { state } = this.#components
    // Only the random part of the timeout remains.
    if (this.#pauseTicks > 0) state.timerAt = Math.max(state.timerAt, state.now - state.limits.electionTicks)
    this.#leaderlessSince = undefined
    this.#pauseTicks = 0
  }

  disconnected(node: NodeId): void {
    const { state, suspicion } = this.#components
    if (state.role !== 'follower' || state.leader !== node) return
    if (!state.isLeaderSlow) state.timerAt = Math.min(state.timerAt, state.now - state.limits.electionTicks)
    else if (this.mayBeNeeded()) suspicion.probe()
  }

  becomeFollower(term: Term, leader: NodeId | null): void {
    const { state } = this.#components
    if (term > state.term) {
      this.#enterTerm(term)
      // Else it is always the one with the shortest timeout that leads, and its death leaves those with the longest.
      state.drawTimeout()
    }
    if (state.role === 'leader') {
      if (leader === null) this.resign()
      this.#components.suspicion.clear()
      state.timerAt = state.now
      state.drawTimeout()
      this.#components.reads.stopLeading()
      this.#components.transfer.abort()
      state.progress.clear()
      state.supplied.clear()
    }
    state.role = 'follower'
    state.leader = leader
    this.#votes.clear()
    this.#endFirstRound()
  }

  /** Members on slow heartbeats would not notice for a long time that the leader has stepped down. A successor tells them itself. */
  resign(): void {
    const { state, transfer } = this.#components
    if (transfer.isUnderWay || !isVoter(state.membership.current, state.id)) return
    for (const [to, { isSlow }] of state.progress) if (isSlow) state.free({ type: 'not-leader', to })
  }

  /** On fixed timing a leader runs this once every election timeout: without a majority it must not go on (thesis 6.2). */
  checkQuorum(): void {
    const { state } = this.#components
    const { current } = state.membership
    const isAlive = hasMajority(current, (id) => id === state.id || state.progress.get(id)?.isActive === true)
    for (const progress of state.progress.values()) progress.isActive = false
    if (!isAlive) this.becomeFollower(state.term, null)
  }

  /** Makes the leader's knowledge of others follow the configuration. */
  syncProgress(): void {
    const { state } = this.#components
    const { maxInflightAppends, maxInflightBytes } = state.limits
    const peers = new Set(state.peers)
    for (const id of state.progress.keys()) {
      if (peers.has(id)) continue
      state.progress.delete(id)
      state.supplied.delete(id)
    }
    for (const id of peers) {
      const known = state.progress.get(id)
      if (known?.state === 'fed' && isVoter(state.membership.current, id)) this.#components.feed.recall(id, known)
      if (known !== undefined) continue
      const progress = new Progress(state.log.lastIndex, new Inflight(maxInflightAppends, maxInflightBytes), state.now)
      state.progress.set(id, progress)
      state.supplied.set(id, progress)
    }
    this.#components.heartbeats.review()
  }

  /**
   * A server that its newest configuration leaves out still has to campaign until that is committed: it may be the
   * only one with the entry (thesis 4.2.2).
   */
  mayBeNeeded(): boolean {
    const { state } = this.#components
    return state.membership.from(state.commit).some((configuration) => isVoter(configuration, state.id))
  }

  #isSoleVoter(): boolean {
    const voters = votersOf(this.#components.state.membership.current)
    return voters.length === 1 && voters[0] === this.#components.state.id
  }

  #enterTerm(term: Term): void {
    const { state, suspicion } = this.#components
    // The timer did not run while the leader's heartbeats were slow.
    if (state.leaderTicks > 0) state.timerAt = state.now
    this.#awaitsWinner = true
    state.term = term
    state.votedFor = null
    state.leaderTicks = 0
    this.endBackoff()
    this.#endFirstRound()
    suspicion.clear()
  }

  #endFirstRound(): void {
    this.#turnAt = undefined
    this.#firstRoundUntil = 0
  }

  #beginCampaign(): void {
    const { state } = this.#components
    this.#turnAt = undefined
    state.timerAt = state.now
    state.drawTimeout()
    this.#votes.clear()
  }

  #otherVoters(): NodeId[] {
    const { state } = this.#components
    return votersOf(state.membership.current).filter((id) => id !== state.id)
  }

  #tally(): void {
    const { state } = this.#components
    const { current } = state.membership
    if (hasMajority(current, (id) => this.#votes.get(id) === true)) {
      if (state.role === 'pre-candidate') this.campaign(false)
      else this.#lead()
    } else if (!hasMajority(current, (id) => this.#votes.get(id) !== false)) {
      this.becomeFollower(state.term, null)
    }
  }

  #lead(): void {
    const { state, replication, reads, heartbeats } = this.#components
    this.#awaitsWinner = false
    state.role = 'leader'
    state.leader = state.id
    state.timerAt = state.now
    this.#votes.clear()
    reads.startLeading()
    replication.lead()
    heartbeats.lead()
    this.syncProgress()
  }
}
