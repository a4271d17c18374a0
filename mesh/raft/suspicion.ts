import type { ComponentInterfaces } from './component-interfaces.ts'
import { votersOf } from './configuration.ts'
import type { NodeId } from './entry.ts'
import type { PreVote } from './message.ts'

/** The shortest time for which a voter probes the leader. */
const minProbeTicks = 4
/** Probes within that time. On a reliable stream a later packet also reveals the loss of an earlier one. */
const probeCount = 4
/** Time to read the inbox between a probe's deadline and its failure. */
const inboxTicks = 0.2
/** Election timeouts for which other bytes from the leader can extend a probe. */
const maxProbeTimeouts = 5
/** A leader that answers after more election timeouts than this was away, not slow. */
const outageTimeouts = 4
const slackHalfLifeTicks = 300

interface Probe {
  readonly leader: NodeId
  readonly firstAt: number
  /** Moves forward when this node stalls or other bytes arrive from the leader. */
  startedAt: number
  sentAt: number
  receivedBytes: number | undefined
}

/**
 * Notices the loss of a leader that sends slow heartbeats. A node that waits for the leader in vain raises an alarm with
 * all voters, and each voter then probes the leader itself. Only a voter whose own probe has failed asks for or grants a
 * pre-vote. None of this matters for safety: it only decides when an election starts.
 */
export class Suspicion {
  readonly #components: ComponentInterfaces
  /** This node has pending proposals. */
  isProposing = false
  /** The probe failed, or the leader resigned, and no leader was heard since. */
  hasFailed = false
  #waitingSince: number | undefined
  /** Undefined until a leader is heard for the first time. */
  #heardAt: number | undefined
  #alarm: { firstAt: number; sentAt: number } | undefined
  #probe: Probe | undefined
  /** Pre-votes that are answered when the probe ends, one for each sender. */
  readonly #preVotes = new Map<NodeId, PreVote>()
  #suspect: { node: NodeId; silentSince: number } | undefined
  #slack = { ticks: 0, at: 0 }

  constructor(components: ComponentInterfaces) {
    this.#components = components
  }

  /** The longest recent delay that turned out to be harmless. It lengthens all timeouts, and decays. */
  get slackTicks(): number {
    const { ticks, at } = this.#slack
    return ticks === 0 ? 0 : ticks * 0.5 ** ((this.#components.state.now - at) / slackHalfLifeTicks)
  }

  /** This node has pending proposals or reads, and does not lead. */
  get isWaiting(): boolean {
    return this.#waitingSince !== undefined
  }

  /** An alarm was raised, and the leader was not heard since. */
  get isAlarmed(): boolean {
    return this.#alarm !== undefined && this.#components.state.isLeaderSlow
  }

  /** When a node that does not lead needs its next tick. */
  get dueAt(): number {
    const probe = this.#probe
    if (probe === undefined) return this.#alarmAt
    const { tickAt } = this.#components.state
    const endAt = probe.startedAt + this.#probeTicks(probe.leader)
    // Steady ticks, so that a stall is noticed.
    return Math.min(tickAt + 1, tickAt >= endAt ? tickAt + inboxTicks : endAt)
  }

  tick(isLate: boolean): void {
    const { state } = this.#components
    if (this.#probe !== undefined) this.#tickProbe(this.#probe, isLate)
    else if (isLate && this.#waitingSince !== undefined) this.#waitingSince = state.now
    else if (state.now >= this.#alarmAt) this.#raiseAlarm()
  }

  /** Called after each batch of inputs. */
  flush(): void {
    const { state, reads } = this.#components
    const isWaiting = state.role !== 'leader' && (this.isProposing || reads.isWaiting)
    this.#waitingSince = isWaiting ? (this.#waitingSince ?? state.now) : undefined
  }

  /** This node did not run for so long. Others on the same machine or under the same load may stall as well. */
  stalled(ticks: number): void {
    if (this.#probe !== undefined) this.#probe.startedAt += 1
    this.tolerate(ticks)
  }

  /**
   * Any message arrived. If a suspect still acts as the leader, even of an old term, it was only slow. Otherwise it has
   * restarted or resigned, and its silence says nothing about future delays.
   */
  received(from: NodeId, actsAsLeader: boolean): void {
    if (this.#suspect?.node !== from) return
    const { state } = this.#components
    const delayTicks = state.now - this.#suspect.silentSince - state.roundTripTicks(from)
    this.#suspect = undefined
    if (actsAsLeader && delayTicks < outageTimeouts * state.limits.electionTicks) this.tolerate(delayTicks)
  }

  /** The leader was heard, or a new term began: every suspicion ends. */
  clear(): void {
    const { state, reads } = this.#components
    if (this.#alarm !== undefined) reads.askAgain()
    this.#heardAt = state.now
    this.#alarm = undefined
    this.#probe = undefined
    this.hasFailed = false
    if (this.#preVotes.size > 0) this.#answerPreVotes()
  }

  /** A path to this node has appeared. It may be the leader, or lead to it. */
  reachable(node: NodeId): void {
    const { state, reads } = this.#components
    const isWanted = state.leader === null || (state.leader === node && state.isLeaderSlow)
    if (isWanted && state.paths !== undefined) state.free({ type: 'probe', to: node })
    if (state.leader === node && state.isLeaderSlow) reads.askAgain()
    // The back-off starts again.
    if (this.#alarm !== undefined && votersOf(state.membership.current).includes(node)) {
      this.#alarm = { firstAt: state.now, sentAt: state.now - state.limits.electionTicks }
    }
  }

  /** Starts a probe, unless one is under way or has failed. `isSent`: the leader was just sent an alarm, which it also answers. */
  probe(isSent = false): void {
    const { state } = this.#components
    const { leader, now } = state
    if (leader === null || !state.isLeaderSlow || this.hasFailed || this.#probe !== undefined) return
    const receivedBytes = state.paths?.receivedBytes?.(leader)
    this.#probe = { leader, firstAt: now, startedAt: now, sentAt: now, receivedBytes }
    if (this.#suspect?.node !== leader) this.#suspect = { node: leader, silentSince: now }
    if (!isSent) state.free({ type: 'probe', to: leader })
  }

  /** Starts a probe. Returns true if the answer to the pre-vote has to wait for its result. */
  defers(preVote: PreVote): boolean {
    this.probe()
    if (this.#probe === undefined) return false
    this.#preVotes.set(preVote.from, preVote)
    return true
  }

  onNotLeader(from: NodeId): void {
    const { state } = this.#components
    if (state.leader !== from) return
    this.#suspect = undefined
    state.leader = null
    this.#fail(from)
  }

  #tickProbe(probe: Probe, isLate: boolean): void {
    const { state } = this.#components
    const { leader } = probe
    // The answer may be queued behind a large message.
    const receivedBytes = state.paths?.receivedBytes?.(leader)
    const mayExtend = state.now - probe.firstAt < maxProbeTimeouts * state.limits.electionTicks
    if (receivedBytes !== probe.receivedBytes && mayExtend) probe.startedAt = state.now
    probe.receivedBytes = receivedBytes
    const ticks = this.#probeTicks(leader)
    if (this.isOver(probe.startedAt + ticks, isLate)) {
      this.#fail(leader)
    } else if (state.now - probe.sentAt >= ticks / probeCount) {
      probe.sentAt = state.now
      state.free({ type: 'probe', to: leader })
    }
  }

  /** A deadline counts only if the inbox was read after it. */
  isOver(deadline: number, isLate: boolean): boolean {
    return !isLate && this.#components.state.previousTickAt >= deadline
  }

  #fail(leader: NodeId): void {
    this.#probe = undefined
    this.hasFailed = true
    this.#components.election.leaderFailed(leader)
    this.#answerPreVotes()
  }

  #answerPreVotes(): void {
    for (const preVote of this.#preVotes.values()) this.#components.election.answerPreVote(preVote)
    this.#preVotes.clear()
  }

  get #alarmAt(): number {
    const { state, election } = this.#components
    const { leader, limits } = state
    const never = Number.POSITIVE_INFINITY
    if (state.paths === undefined || (leader !== null && !state.isLeaderSlow)) return never
    // A voter asks once at its start. Later its pre-votes reach any leader.
    const isCampaigning = (leader === null || this.hasFailed) && election.mayBeNeeded()
    if (isCampaigning && (this.#heardAt !== undefined || this.#alarm !== undefined)) return never
    const intervalTicks = state.leaderTicks || limits.slowLearnerTicks
    // The transport may delay a learner's heartbeat by a few seconds.
    const graceTicks = Math.max(limits.electionTicks, intervalTicks / 5)
    const overdueAt = this.#heardAt === undefined ? 0 : this.#heardAt + intervalTicks + graceTicks
    const roundTripTicks = state.roundTripTicks(leader)
    const patienceTicks = Math.max(state.responseTicks(leader), roundTripTicks + this.slackTicks)
    const dueAt = Math.min(overdueAt, Math.max(this.#waitingSince ?? never, this.#heardAt ?? 0) + patienceTicks)
    if (this.#alarm === undefined) return dueAt
    const { firstAt, sentAt } = this.#alarm
    return Math.max(dueAt, sentAt + state.retryTicks(sentAt - firstAt, limits.electionTicks, intervalTicks))
  }

  #raiseAlarm(): void {
    const { state, election } = this.#components
    const { leader, now } = state
    if (leader !== null && this.#alarm === undefined) {
      this.#suspect = { node: leader, silentSince: Math.max(this.#waitingSince ?? now, this.#heardAt ?? 0) }
    }
    // A node that merely does not know the leader yet has no reason to make the voters suspect it.
    const type = leader === null && this.#alarm === undefined ? 'probe' : 'alarm'
    this.#alarm = { firstAt: this.#alarm?.firstAt ?? now, sentAt: now }
    for (const to of new Set([...votersOf(state.membership.current), leader ?? state.id])) {
      if (to !== state.id) state.free({ type, to })
    }
    if (election.mayBeNeeded()) this.probe(true)
  }

  /** At least three round trips, and nearly six on a slow line, where the stream needs several to repair one loss. */
  #probeTicks(leader: NodeId): number {
    const roundTripTicks = this.#components.state.roundTripTicks(leader)
    return Math.max(minProbeTicks, 6 * roundTripTicks - minProbeTicks, roundTripTicks + 2 * this.slackTicks)
  }

  /** A delay of this length was harmless, or is to be expected. */
  tolerate(delayTicks: number): void {
    const { now, limits } = this.#components.state
    this.#slack = { ticks: Math.max(this.slackTicks, Math.min(delayTicks, limits.electionTicks)), at: now }
  }
}
