import type { ComponentInterfaces } from './component-interfaces.ts'
import { isVoter } from './configuration.ts'
import type { Entry, Index, NodeId } from './entry.ts'
import { type Append, type Heartbeat, routineIf } from './message.ts'

/** How a node takes what its term's leader sends (AppendEntries, receiver, in figure 2). */
export class Follower {
  readonly #components: ComponentInterfaces
  #hurryUntil = 0

  constructor(components: ComponentInterfaces) {
    this.#components = components
  }

  /** A message that only the leader of this term sends. */
  hears(leader: NodeId, isRoutine = false): void {
    const { state, election, suspicion } = this.#components
    if (state.role === 'leader') throw new Error(`${leader} and ${state.id} both lead term ${state.term}`)
    if (state.role !== 'follower' || state.leader !== leader) election.becomeFollower(state.term, leader)
    election.heardLeader()
    // A routine heartbeat may be seconds old, so it does not reassure a node that waits.
    if (!isRoutine || !suspicion.isWaiting) suspicion.clear()
  }

  onAppend(message: Append): void {
    const { state } = this.#components
    const { from, previous, entries } = message
    this.hears(from)
    if (previous.index < state.log.base.index) {
      this.acknowledge(from, state.commit)
      return
    }
    if (!state.log.matches(previous)) {
      state.free({
        type: 'append-rejected',
        to: from,
        rejected: previous.index,
        hint: state.log.hint(previous),
      })
      return
    }
    this.accept(entries)
    const match = previous.index + entries.length
    this.advanceCommit(Math.min(message.commit, match))
    this.acknowledge(from, match, this.#mayLag(from))
  }

  /** Tells the leader that this node's log matches up to `match`, once that is durable. */
  acknowledge(to: NodeId, match: Index, mayLag = false): void {
    const { state } = this.#components
    const isNonVoter = !isVoter(state.membership.current, state.id)
    state.promise({ type: 'append-accepted', to, match, ...(mayLag && { mayLag }), ...(isNonVoter && { isNonVoter }) })
  }

  /** See `Raft.hurry`. The leader responds to a probe with everything that it has deferred. */
  hurry(ticks: number): void {
    const { state } = this.#components
    const { leader } = state
    if (leader !== null && !state.isFed && this.#mayLag(leader)) state.free({ type: 'probe', to: leader })
    this.#hurryUntil = Math.max(this.#hurryUntil, state.now + ticks)
  }

  #mayLag(leader: NodeId): boolean {
    const { state } = this.#components
    return state.isLeaderSlow && state.now >= this.#hurryUntil && !state.paths?.isLocal?.(leader)
  }

  onHeartbeat({ from, commit, round, response }: Heartbeat): void {
    const { state } = this.#components
    this.hears(from, response === 'routine')
    this.advanceCommit(Math.min(commit, state.log.lastIndex))
    if (response !== 'none') state.free({ type: 'heartbeat-response', to: from, round, ...routineIf(response) })
  }

  /** Appends what is missing; cuts the log only where it really differs, since messages may be old. */
  accept(entries: readonly Entry[]): void {
    const { state } = this.#components
    const conflict = state.log.firstConflict(entries)
    if (conflict === undefined) return
    if (conflict.index <= state.commit) {
      throw new Error(`entry ${conflict.index} is committed here and differs from the leader's: the logs have diverged`)
    }
    if (conflict.index <= state.log.lastIndex) {
      state.log.truncateFrom(conflict.index)
      state.membership.truncateFrom(conflict.index)
    }
    const missing = entries.slice(conflict.index - entries[0]!.index)
    state.log.append(missing)
    state.membership.append(missing)
  }

  advanceCommit(commit: number): void {
    const { state } = this.#components
    if (commit > state.commit) state.commit = commit
  }
}
