import type { ComponentInterfaces } from './component-interfaces.ts'
import { hasMajority, isVoter, majorityIndex } from './configuration.ts'
import { type Entry, type EntryKind, type Index, type NodeId, sizeBytesOf } from './entry.ts'
import type { AppendAccepted, AppendRejected, HeartbeatResponse } from './message.ts'
import type { Progress } from './progress.ts'

const noData = new Uint8Array()
/** Entries are withheld from a voter only if the quorum without it is at most this much further away. */
const maxDetourTicks = 0.5

/** How a leader spreads its log and decides what is committed (sections 5.3 and 5.4.2). */
export class Replication {
  readonly #components: ComponentInterfaces
  /** Followers are told at once of commits up to this index. */
  #urgentIndex: Index = 0
  /** When the last batch of entries was appended, and how long after the one before. */
  #appendedAt = 0
  #gapTicks = 0
  #electedAt = 0
  #uncommittedBytes = 0
  /** Since when the log has had uncommitted entries without a break. */
  #uncommittedSince = 0

  constructor(components: ComponentInterfaces) {
    this.#components = components
  }

  /** The first act of a new leader. */
  lead(): void {
    this.#uncommittedBytes = 0
    this.#electedAt = this.#components.state.now
    this.append('empty', noData)
  }

  append(kind: EntryKind, data: Uint8Array, mayWait = false): Entry {
    const { state } = this.#components
    const entry: Entry = { index: state.log.lastIndex + 1, term: state.term, kind, data }
    if (state.commit === state.log.lastIndex) this.#uncommittedSince = state.now
    state.log.append([entry])
    if (state.now - this.#appendedAt >= 1) {
      this.#gapTicks = state.now - this.#appendedAt
      this.#appendedAt = state.now
    }
    // Deferring pays only if another append follows in time. Otherwise a prompt notice shares the transport's acknowledgement.
    const isSparse = this.#gapTicks > state.limits.deferredCommitTicks
    // After a failover, waiting learners move their feeds and have not hurried their new sources yet.
    const isNewTerm = state.now - this.#electedAt < state.limits.electionTicks
    if (!mayWait || isSparse || isNewTerm) this.#urgentIndex = entry.index
    this.#uncommittedBytes += sizeBytesOf(entry)
    return entry
  }

  get isFull(): boolean {
    const { log, commit, limits } = this.#components.state
    return (
      log.lastIndex - commit >= limits.maxUncommittedEntries || this.#uncommittedBytes >= limits.maxUncommittedBytes
    )
  }

  /** Makes sure that this node can apply what is committed without delay. A fed learner hurries its source itself. */
  hurryCommit(id: NodeId): void {
    const { state } = this.#components
    const progress = state.progress.get(id)
    if (progress?.isSlow) progress.hurry(state.commit)
  }

  /** Sends what waits. Called once for many steps, so that many proposals travel in one message. */
  flush(): void {
    const { state, heartbeats, feed } = this.#components
    heartbeats.flush()
    for (const [id, progress] of state.supplied) {
      progress.isWithheld = this.#mayWithhold(id, progress)
      while (!progress.isWithheld && this.#appendTo(id, progress)) {}
      if (Math.min(progress.match, state.commit) > progress.toldCommit) {
        const mayWait =
          progress.isSlow &&
          progress.mayLag &&
          progress.toldCommit >= Math.max(this.#urgentIndex, progress.wantedCommit)
        if (mayWait) progress.commitDueAt = Math.min(progress.commitDueAt, state.now + state.limits.deferredCommitTicks)
        else heartbeats.notify(id, progress)
      }
      if (progress.isSlow && progress.offerAt === 0) feed.offer(id, progress)
    }
  }

  onAccepted({ from, match, mayLag = false, isNonVoter }: AppendAccepted): void {
    const { state, transfer, changes } = this.#components
    const progress = state.progress.get(from)
    if (progress === undefined) return
    progress.responded(state.now)
    progress.isPaused = false
    if (isNonVoter) changes.repeatIfMissed(from, match)
    if (match > progress.match) {
      // An acceptance waits for the disk, so a later request to hurry can overtake it.
      progress.mayLag = mayLag && match > progress.wantedCommit
      progress.match = match
      progress.next = Math.max(progress.next, match + 1)
      progress.inflight.freeTo(match)
      this.advanceCommit()
      transfer.onProgress(from)
    }
    if (progress.state === 'probe') progress.replicate()
    // A snapshot that our log has left behind meanwhile leads to the next one.
    const { snapshot } = progress
    if (snapshot && progress.match >= Math.min(state.log.base.index, snapshot.index)) progress.replicate()
  }

  onRejected({ from, rejected, hint }: AppendRejected): void {
    const { state } = this.#components
    const progress = state.progress.get(from)
    if (progress === undefined) return
    progress.responded(state.now)
    // An answer to something older than what is known by now says nothing.
    if (progress.state === 'snapshot' || progress.state === 'fed' || rejected <= progress.match) return
    if (progress.state === 'probe' && rejected !== progress.next - 1) return
    progress.probe(Math.min(rejected, state.log.hint(hint).index + 1))
  }

  onHeartbeatResponse({ from, round }: HeartbeatResponse): void {
    const { state, reads, feed } = this.#components
    const progress = state.progress.get(from)
    if (progress === undefined) return
    progress.responded(state.now)
    progress.isPaused = false
    progress.knowsInterval = true
    if (progress.inflight.count > 0) progress.mustVerify = true
    // It was started again.
    if (progress.state === 'fed') feed.supply(from, progress)
    reads.onConfirmation(progress, round)
  }

  /** Counts who has what, this node only as far as its own disk has it. */
  advanceCommit(): void {
    const { state, changes, reads } = this.#components
    const matchOf = (id: NodeId) => (id === state.id ? state.log.stable : (state.progress.get(id)?.match ?? 0))
    const index = majorityIndex(state.membership.current, matchOf)
    if (index <= state.commit || !this.mayCommit(index)) return
    for (const entry of state.log.slice(state.commit + 1, index, Number.POSITIVE_INFINITY)) {
      if (entry.term === state.term) this.#uncommittedBytes -= sizeBytesOf(entry)
    }
    state.commit = index
    reads.onCommit()
    changes.onCommit()
  }

  /** Only entries of the leader's own term are committed by counting; older ones with them (figure 8). */
  mayCommit(index: Index): boolean {
    const { log, term } = this.#components.state
    return log.term(index) === term
  }

  /** Entries that may wait go at once to only a quorum. The other voters get them in place of their next heartbeat. */
  #mayWithhold(id: NodeId, progress: Progress): boolean {
    const { state, transfer } = this.#components
    const { next, wantedCommit, releasedIndex, waitingSince } = progress
    const { lastIndex } = state.log
    if (next > lastIndex || next <= Math.max(this.#urgentIndex, wantedCommit, releasedIndex)) return false
    if (!progress.mayLag || !progress.isSlow || progress.state !== 'replicate' || progress.inflight.count > 0)
      return false
    if (waitingSince !== undefined || transfer.isUnderWay || !isVoter(state.membership.current, id)) return false
    if (state.commit === lastIndex) return true
    if (state.now - this.#uncommittedSince >= state.responseTicks(id)) return false
    return hasMajority(state.membership.current, (voter) => {
      const other = state.progress.get(voter)
      if (other === undefined) return voter === state.id
      const isNear = state.roundTripTicks(voter) <= state.roundTripTicks(id) + maxDetourTicks
      return voter !== id && isNear && !other.isWithheld && other.match >= state.commit
    })
  }

  /** Sends one append when there is something to send and room for it. Returns whether another may follow. */
  #appendTo(id: NodeId, progress: Progress): boolean {
    const { state, snapshots } = this.#components
    if (progress.state === 'snapshot' || progress.isPaused) return false
    const { log } = state
    const previousTerm = log.term(progress.next - 1)
    if (previousTerm === undefined) {
      if (progress.isActive) snapshots.start(id, progress)
      return false
    }
    const isVerifying = progress.mustVerify
    const canSend = progress.next <= log.lastIndex && !progress.inflight.isFull
    if (!canSend && !isVerifying) return false
    const entries = canSend ? log.slice(progress.next, log.lastIndex, state.limits.maxAppendBytes) : []
    progress.mustVerify = false
    const previous = { index: progress.next - 1, term: previousTerm }
    state.free({ type: 'append', to: id, previous, entries, commit: state.commit })
    const last = previous.index + entries.length
    progress.tellCommit(Math.min(state.commit, last))
    progress.askedAt ??= state.now
    progress.appendedAt = state.now
    progress.sentAt = state.now
    if (progress.state === 'probe') {
      progress.isPaused = true
      return false
    }
    if (entries.length > 0) {
      const bytes = entries.reduce((sum, entry) => sum + sizeBytesOf(entry), 0)
      progress.inflight.add(last, bytes)
    }
    progress.next = last + 1
    return canSend
  }
}
