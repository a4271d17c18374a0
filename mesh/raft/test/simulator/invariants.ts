import { type Configuration, decodeConfiguration } from '../../configuration.ts'
import type { Entry, Index, NodeId, Term } from '../../entry.ts'
import type { Raft } from '../../raft.ts'
import { decodeCommand, Registers } from './registers.ts'

/** A safety property of the paper (figure 3) does not hold. */
export class Violation extends Error {
  override readonly name = 'Violation'
}

interface Leader {
  term: Term
  lastIndex: Index
  lastTerm: Term
}

/** Sees everything that all nodes do and checks figure 3 of the paper after each step. */
export class Invariants {
  readonly #leaders = new Map<Term, NodeId>()
  readonly #leading = new Map<NodeId, Leader>()
  /** Every entry ever appended anywhere, by index and term, with the term before it. */
  readonly #appended = new Map<string, { previousTerm: Term; entry: Entry; onlyOn?: NodeId }>()
  /** Every entry ever committed, by index: its term, and the term of the leader that committed it. */
  readonly #committed: ({ term: Term; committedIn: Term } | undefined)[] = [{ term: 0, committedIn: 0 }]
  readonly #commit = new Map<NodeId, Index>()
  readonly #applied: (Entry | undefined)[] = []
  /** The state after all of them, as far as it was needed. */
  readonly #newest = { registers: new Registers(), applied: 0 }

  /** What happened, so that a test can see that its runs were not idle. */
  readonly seen = {
    elections: 0,
    commits: 0,
    configurations: 0,
    snapshots: 0,
    fed: 0,
    podsEnded: 0,
    readmissions: 0,
    takeovers: 0,
  }

  installed(): void {
    this.seen.snapshots++
  }

  readmitted(): void {
    this.seen.readmissions++
  }

  /** The newest configuration that was applied anywhere, and all that were appended after it. */
  openConfigurations(first: Configuration): Configuration[] {
    const newest = this.#applied.findLast((entry) => entry?.kind === 'configuration')
    const open = [...this.#appended.values()]
      .filter(({ entry }) => entry.kind === 'configuration' && entry.index >= (newest?.index ?? 0))
      .map(({ entry }) => decodeConfiguration(entry.data))
    return newest === undefined ? [first, ...open] : open
  }

  fed(count: number): void {
    this.seen.fed += count
  }

  /** Committed entries by their index, as far as anybody has applied them. */
  get operations(): readonly (Entry | undefined)[] {
    return this.#applied
  }

  /** A node was started: what it had seen as committed before may be unknown to it. */
  started(id: NodeId, { parts: { state } }: Raft): void {
    // A takeover appends its entry before the new term is durable. A crash can take both, and the term is then free again.
    const durableTerm = Math.max(state.term, state.log.last.term)
    for (const [key, { entry, onlyOn }] of this.#appended)
      if (onlyOn === id && entry.kind === 'configuration' && entry.term > durableTerm) this.#appended.delete(key)
    this.#commit.delete(id)
    this.#leading.delete(id)
  }

  check(id: NodeId, raft: Raft): void {
    const { state } = raft.parts
    if (state.role === 'leader') this.#checkLeader(id, raft)
    else this.#leading.delete(id)
    this.#checkCommit(id, raft)
    const unfed = [...state.progress].filter(([, progress]) => progress.state !== 'fed')
    if (unfed.length !== state.supplied.size || unfed.some(([peer, one]) => state.supplied.get(peer) !== one)) {
      throw new Violation(`${id} supplies others with entries than those that take none elsewhere`)
    }
  }

  /** Log Matching: same index and term means same entry, and the same before it. */
  appended(id: NodeId, raft: Raft, entries: readonly Entry[]): void {
    for (const entry of entries) {
      const previousTerm = raft.parts.state.log.term(entry.index - 1)
      if (previousTerm === undefined) continue
      const key = `${entry.index}:${entry.term}`
      const known = this.#appended.get(key)
      if (known === undefined) {
        this.#appended.set(key, { previousTerm, entry, onlyOn: id })
      } else if (known.previousTerm !== previousTerm || !isSame(known.entry, entry)) {
        throw new Violation(`Log Matching: ${id} has another entry ${entry.index} of term ${entry.term}`)
      } else if (known.onlyOn !== id) delete known.onlyOn
    }
  }

  /** State Machine Safety: nobody applies another entry at the same index. */
  applied(id: NodeId, entry: Entry): void {
    const known = this.#applied[entry.index]
    if (known === undefined) {
      this.#applied[entry.index] = entry
      this.seen.commits++
      if (entry.kind === 'configuration') this.seen.configurations++
    } else if (!isSame(known, entry))
      throw new Violation(`State Machine Safety: ${id} applied another entry ${entry.index}`)
  }

  /** Nothing is ended that the newest state still has. */
  podEnded(id: NodeId, pod: string): void {
    this.seen.podsEnded++
    const newest = this.#newest
    for (
      let entry = this.#applied[newest.applied + 1];
      entry !== undefined;
      entry = this.#applied[newest.applied + 1]
    ) {
      if (entry.kind === 'command') newest.registers.apply(decodeCommand(entry.data))
      newest.applied++
    }
    if (newest.registers.values.includes(pod)) throw new Violation(`${id} ended pod ${pod}, which is still wanted`)
  }

  #checkLeader(id: NodeId, raft: Raft): void {
    const { state } = raft.parts
    const { log, term } = state
    const known = this.#leaders.get(term)
    if (known !== undefined && known !== id)
      throw new Violation(`Election Safety: ${known} and ${id} lead term ${term}`)
    this.#leaders.set(term, id)
    const before = this.#leading.get(id)
    if (before?.term !== term) {
      this.seen.elections++
      this.#checkCompleteness(id, raft)
    } else if (
      log.lastIndex < before.lastIndex ||
      (log.term(before.lastIndex) ?? before.lastTerm) !== before.lastTerm
    ) {
      throw new Violation(`Leader Append-Only: ${id} changed its own log in term ${term}`)
    }
    this.#leading.set(id, { term, lastIndex: log.lastIndex, lastTerm: log.last.term })
  }

  #checkCompleteness(id: NodeId, raft: Raft): void {
    const { log, term } = raft.parts.state
    for (let index = log.base.index + 1; index < this.#committed.length; index++) {
      const committed = this.#committed[index]
      if (committed === undefined || committed.committedIn > term || log.term(index) === committed.term) continue
      throw new Violation(`Leader Completeness: ${id} leads term ${term} without committed entry ${index}`)
    }
  }

  #checkCommit(id: NodeId, raft: Raft): void {
    const { state } = raft.parts
    const known = this.#commit.get(id) ?? 0
    if (state.commit < known) throw new Violation(`${id} took its commit index back`)
    for (let index = Math.max(known, state.log.base.index) + 1; index <= state.commit; index++) {
      const term = state.log.term(index)!
      const committed = this.#committed[index]
      if (committed !== undefined && committed.term !== term) {
        throw new Violation(`${id} committed entry ${index} of term ${term}, another one had term ${committed.term}`)
      }
      this.#committed[index] ??= { term, committedIn: state.term }
    }
    this.#commit.set(id, state.commit)
  }
}

function isSame(a: Entry, b: Entry): boolean {
  if (a === b) return true
  if (a.term !== b.term || a.kind !== b.kind || a.data.byteLength !== b.data.byteLength) return false
  return a.data.every((byte, at) => byte === b.data[at])
}
