import type { ComponentInterfaces } from './component-interfaces.ts'
import { hasMajority, isVoter } from './configuration.ts'
import type { Index, NodeId } from './entry.ts'
import type { Announcement } from './message.ts'
import type { Progress } from './progress.ts'

/** Election timeouts after which a voter that owes a response stops counting for the quorum: with requests pending, and without. */
const busyTimeouts = 1.5
const idleTimeouts = 3

/**
 * Decides when the leader sends heartbeats. A member on fixed timing gets one every `heartbeatTicks`. A member on slow
 * heartbeats is told the longest interval to expect, and gets one earlier only if it owes a response, lags, or waits.
 */
export class Heartbeats {
  readonly #components: ComponentInterfaces
  /** When the members on fixed timing get their next heartbeat. */
  #fixedAt = 0
  /** The `requiredIndex` for which fed learners were last sent the configuration. */
  #configurationIndex: Index = 0

  constructor(components: ComponentInterfaces) {
    this.#components = components
  }

  lead(): void {
    const { state } = this.#components
    this.#fixedAt = state.now + state.limits.heartbeatTicks
    this.#configurationIndex = state.membership.requiredIndex
  }

  /** Chooses each member's interval, and announces a new interval at once. */
  review(): void {
    const { state } = this.#components
    if (state.paths === undefined) return
    const { slowVoterTicks, slowLearnerTicks } = state.limits
    for (const [id, progress] of state.progress) {
      const ticks = isVoter(state.membership.current, id) ? slowVoterTicks : slowLearnerTicks
      if (ticks === progress.intervalTicks) continue
      progress.changeInterval(ticks)
      this.#request(id, progress)
    }
  }

  tick(isLate: boolean): void {
    const { state, election } = this.#components
    this.review()
    const isFixedDue = state.now >= this.#fixedAt
    if (isFixedDue) this.#fixedAt = state.now + state.limits.heartbeatTicks
    for (const [id, progress] of state.progress) {
      if (!progress.isSlow) {
        if (isFixedDue) this.#periodic(id, progress, false)
        continue
      }
      // The previous tick counts, so that the inbox was read after the deadline.
      if (!isLate && state.previousTickAt >= this.#inactiveAt(progress)) progress.isActive = false
      if (state.now >= this.#requestAt(id, progress)) this.#periodic(id, progress, true)
      if (state.now >= this.#noticeAt(id, progress)) this.notify(id, progress)
    }
    const isActive = (id: NodeId): boolean => id === state.id || state.progress.get(id)?.isActive === true
    if (state.paths !== undefined && !hasMajority(state.membership.current, isActive)) {
      election.becomeFollower(state.term, null)
    }
  }

  /** When the leader needs its next tick. */
  get dueAt(): number {
    const { state, reads } = this.#components
    // A busy leader ticks steadily. It then notices its own stalls, and a write does not look at every member.
    if (state.paths === undefined || state.commit < state.log.lastIndex || reads.round > 0) return state.now + 1
    let dueAt = Number.POSITIVE_INFINITY
    for (const [id, progress] of state.progress) {
      const inactiveAt = progress.isActive ? Math.max(this.#inactiveAt(progress), state.now + 1) : dueAt
      const ownAt = progress.isSlow
        ? Math.min(this.#requestAt(id, progress), this.#noticeAt(id, progress), inactiveAt)
        : this.#fixedAt
      dueAt = Math.min(dueAt, ownAt)
    }
    return dueAt
  }

  pulse(mayBeRoutine: boolean): void {
    this.review()
    for (const [id, progress] of this.#components.state.progress) this.#periodic(id, progress, mayBeRoutine)
  }

  /** Fed learners get no entries from the leader, so they are sent a configuration that they need once it is committed. */
  flush(): void {
    const { state } = this.#components
    const { index, requiredIndex } = state.membership
    if (requiredIndex === this.#configurationIndex || index > state.commit) return
    this.#configurationIndex = requiredIndex
    for (const [id, progress] of state.progress) {
      if (progress.isSlow && progress.state === 'fed') this.#request(id, progress)
    }
  }

  /** Starts a read round. A voter that has long been silent keeps its back-off. */
  requestVoters(): void {
    const { state } = this.#components
    const { current } = state.membership
    for (const [id, progress] of state.supplied) {
      if (isVoter(current, id) && (progress.isActive || !progress.isSlow)) this.#request(id, progress)
    }
  }

  /** Sends a heartbeat at once to a member that asked for one, or whose link changed. */
  greet(id: NodeId): void {
    const { state } = this.#components
    const progress = state.progress.get(id)
    if (progress === undefined || state.paths === undefined) return
    // The back-off starts again. An active voter's time keeps running, or a flapping link could hold up the quorum check.
    if (!progress.isActive) progress.askedAt = undefined
    progress.hurry(state.log.lastIndex)
    const { intervalTicks } = progress
    this.review()
    if (progress.intervalTicks === intervalTicks) this.#request(id, progress)
  }

  /** A heartbeat that carries the commit index or serves as a receipt. On slow heartbeats it gets no response. */
  notify(id: NodeId, progress: Progress): void {
    this.#send(id, progress, progress.isSlow ? 'none' : undefined)
  }

  #periodic(id: NodeId, progress: Progress, mayBeRoutine: boolean): void {
    const { state, feed } = this.#components
    if (progress.state !== 'fed') feed.offer(id, progress)
    if (progress.isWithheld) {
      progress.releasedIndex = state.log.lastIndex
      // The append serves as the heartbeat.
      if (this.#isSettled(id, progress)) return
    }
    const isLearner = progress.isSlow && !isVoter(state.membership.current, id)
    // The response to a routine heartbeat is not awaited, so its absence shows here.
    const isSilent = state.now - progress.heardAt > 2 * progress.intervalTicks
    if (isLearner && isSilent) progress.isActive = false
    if (isLearner && mayBeRoutine && this.#isSettled(id, progress)) {
      progress.requestedAt = state.now
      this.#send(id, progress, 'routine')
    } else {
      this.#request(id, progress)
    }
  }

  #request(id: NodeId, progress: Progress): void {
    const { now } = this.#components.state
    progress.requestedAt = now
    progress.askedAt ??= now
    this.#send(id, progress, undefined)
  }

  #send(id: NodeId, progress: Progress, response: Announcement['response']): void {
    const { state, reads, feed, suspicion } = this.#components
    progress.sentAt = state.now
    if (progress.state === 'fed') {
      feed.tell(id, progress, true, response)
      return
    }
    const commit = Math.min(progress.match, state.commit)
    progress.tellCommit(commit)
    const round = response === undefined ? reads.round : 0
    const stallTicks = Math.floor(suspicion.slackTicks)
    const warning = progress.isSlow && stallTicks > 0 ? { stallTicks } : {}
    state.free({ type: 'heartbeat', to: id, commit, round, ...progress.announce(response), ...warning })
  }

  /** The member knows its interval and has everything that the leader has to send it. */
  #isSettled(id: NodeId, progress: Progress): boolean {
    const { state, reads } = this.#components
    const { current, index, requiredIndex } = state.membership
    if (!progress.knowsInterval) return false
    if (progress.state === 'fed') return progress.configurationIndex >= requiredIndex || index > state.commit
    if (progress.round < reads.round && isVoter(current, id)) return false
    return progress.inflight.count === 0 && (progress.next > state.log.lastIndex || progress.isWithheld)
  }

  /** When the next heartbeat that asks for a response is due. */
  #requestAt(id: NodeId, progress: Progress): number {
    const { state } = this.#components
    const { askedAt, requestedAt, intervalTicks } = progress
    if (askedAt !== undefined) {
      const lastAt = Math.max(askedAt, requestedAt)
      return lastAt + state.retryTicks(lastAt - askedAt, state.responseTicks(id), intervalTicks)
    }
    if (!this.#isSettled(id, progress)) return Math.max(progress.heardAt, requestedAt) + state.responseTicks(id)
    // An append serves a voter as a heartbeat. A learner needs real ones, because they repeat the offer of a feed.
    const isVoting = isVoter(state.membership.current, id)
    return Math.max(requestedAt, isVoting ? progress.appendedAt : 0) + intervalTicks
  }

  /** When a deferred commit index or a receipt is due. A receipt leaves in half of the time that its receiver allows. */
  #noticeAt(id: NodeId, { commitDueAt, waitingSince, sentAt }: Progress): number {
    if (waitingSince === undefined) return commitDueAt
    const { state } = this.#components
    const allowedTicks = state.responseTicks(id) - state.roundTripTicks(id)
    return Math.min(commitDueAt, Math.max(waitingSince, sentAt) + allowedTicks / 2)
  }

  #inactiveAt({ askedAt = Number.POSITIVE_INFINITY }: Progress): number {
    const { state, reads, suspicion } = this.#components
    const isBusy = state.commit < state.log.lastIndex || reads.round > 0
    return askedAt + (isBusy ? busyTimeouts : idleTimeouts) * state.limits.electionTicks + suspicion.slackTicks
  }
}
