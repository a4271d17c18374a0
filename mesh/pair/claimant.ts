import { claimAfterMs, deferClaimMs } from '../clock/mesh-timing.ts'
import { claimablePairing, votersOf } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'
import type { RaftStatus } from '../raft/raft.ts'
import type { Claim } from './arbiter.ts'

/** The least time without progress before a claim, for a leader that commits nothing, and for a node that has not met its partner since its start. */
export type LeastWaitsMs = Record<'stuck' | 'started', number>

export interface ClaimFacts {
  status: RaftStatus
  /** Since the last check. */
  elapsedMs: number
  isLeaving: boolean
  /** Undefined prefers the former leader, so that a broken path does not move leadership. */
  isPreferredTo(partner: NodeId): boolean | undefined
  /** Delays the claim by up to `deferClaimMs`. */
  defersTo?(partner: NodeId): boolean
}

/**
 * Either is sent to the arbiter. Call `answered` with the result of `takeOver`. `retire` only uses up a pairing that has ended,
 * which an older copy of the partner's disk could otherwise still claim.
 */
export interface ClaimStep {
  takeOver?: Claim
  retire?: Claim | undefined
}

/** Decides when one of two voters claims their pairing, in the cluster's log and in a site's. Pure. */
export class Claimant {
  #contact: { atMs: number; wasLeader: boolean } | undefined
  /** For the pairing that this node was last in. */
  #lastClaim: Claim | undefined
  #idleMs = 0
  #awaitedIndex = 0
  #isAsking = false

  constructor(
    private readonly self: NodeId,
    private readonly leastWaitsMs: LeastWaitsMs = { stuck: 0, started: 0 },
  ) {}

  /** When the two last worked together. */
  get wasLeader(): boolean {
    return this.#contact?.wasLeader === true
  }

  heardPartner({ role, leader }: RaftStatus, atMs: number): void {
    if (leader !== null) this.#contact = { atMs, wasLeader: role === 'leader' }
  }

  check({ status, elapsedMs, isLeaving, isPreferredTo, defersTo }: ClaimFacts): ClaimStep {
    const { role, leader, commit, stable, last, configuration } = status
    const pairing = claimablePairing(configuration, this.self)
    if (pairing === undefined) return this.#retire(status)
    const partner = votersOf(configuration).find((id) => id !== this.self)!
    this.#lastClaim = { pairing, claimant: this.self, partner, contactMs: this.#contact?.atMs }
    // A partner whose disk hangs still responds to heartbeats, so a leader alone is no progress.
    const isStuck = role === 'leader' && commit < this.#awaitedIndex
    if (!isStuck) this.#awaitedIndex = stable
    // A follower suspects its leader before that steps down, which would use up a preferred leader's head start.
    const isLed = leader !== null && (role !== 'pre-candidate' || isPreferredTo(partner) !== undefined)
    this.#idleMs = isLed && !isStuck ? 0 : this.#idleMs + elapsedMs
    // A node that is stopping, or whose own disk hangs, would waste the only grant.
    if (this.#idleMs === 0 || this.#isAsking || isLeaving || stable !== last.index) return {}
    if (this.#idleMs < this.#waitMs(isStuck, isPreferredTo(partner))) return {}
    if (this.#idleMs < deferClaimMs && defersTo?.(partner)) return {}
    this.#isAsking = true
    return { takeOver: this.#lastClaim }
  }

  answered(hasTakenOver: boolean): void {
    this.#isAsking = false
    if (hasTakenOver) this.#lastClaim = undefined
  }

  #waitMs(isStuck: boolean, isPreferred: boolean | undefined): number {
    const { stuck, started } = this.leastWaitsMs
    const turn = (isPreferred ?? this.wasLeader) ? 1 : isPreferred === false ? 2 : 1.5
    return Math.max(turn * claimAfterMs, isStuck ? stuck : this.#contact ? 0 : started)
  }

  #retire({ role, isChangingConfiguration }: RaftStatus): ClaimStep {
    this.#idleMs = 0
    if (role !== 'leader' || isChangingConfiguration) return {}
    const retire = this.#lastClaim
    this.#lastClaim = undefined
    return { retire }
  }
}
