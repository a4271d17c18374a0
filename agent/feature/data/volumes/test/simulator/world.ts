/** Servers, their network, and a compare-and-swap store that holds one Volume. Everything follows from the seed. */
import type { VolumeSpec, VolumeState } from '../../../../../../api/object/volume-kind.ts'
import type { Random } from '../../../../../../test/random/random.ts'
import type { HolderReport } from '../../holder/report.ts'
import type { Decisions } from './decisions.ts'

/** Code of an agent. Anything can happen at each `yield`, including a crash. */
export type Task<Result = void> = Generator<void, Result>

/** A set of writes, one bit each. */
export type Writes = bigint
export const contains = (all: Writes, some: Writes): boolean => (all & some) === some

export class Violation extends Error {
  constructor(
    readonly rule:
      | 'two writers'
      | 'lost write'
      | 'dropped version'
      | 'old stream'
      | 'overturned'
      | 'blocked handover'
      | 'maxLoss'
      | 'estimate'
      | 'no convergence',
    detail: string,
  ) {
    super(`${rule}: ${detail}`)
  }
}

export interface Server {
  name: string
  isOn: boolean
  /** Pods and the kernel continue without the agent. */
  hasAgent: boolean
  hasQuorum: boolean
  hasPod: boolean
  /** The last revision of the store that it has seen. */
  revision: number
  /** Its log begins here. */
  firstRevision: number
  /** Since then, it has had an agent and quorum. */
  readySinceMs: number
  /** It is not started before then, unless the faults end. */
  offUntilMs?: number
  /** How far its clock is off. */
  clockMs: number
}

/** The disks and the agents' code of one class of volume. */
export interface Model {
  /** Each runs again and again, concurrently with the others. */
  loops(server: Server): (() => Task)[]
  /** What pods, the kernel and the mirror process do. */
  tick(server: Server): void
  powerOff(server: Server, isGraceful: boolean): void
  report(server: Server): HolderReport | undefined
  /** The time of the oldest write that the primary has and this copy lacks. */
  behindSinceMs?(copy: Server, state: VolumeState): number | undefined
  /** One more kind of fault, and the end of its effects. */
  disaster?(server: Server, powerOff: (server: Server) => void): void
  heal?(): void
  /** A server that is off when the other faults end. The volume must first converge without it. */
  lateServer?(): Server | undefined
  /** Throws Violation. */
  check(): void
  /** Why the volume is not yet writable with complete copies. */
  unsettled(): string | undefined
}

interface Proposal {
  revision: number
  state: VolumeState
  author: string
  outcome?: 'stored' | 'conflict'
}

export class World {
  readonly servers: Server[]
  readonly revisions: VolumeState[]
  readonly cuts = new Set<string>()
  readonly trace: string[] = []
  /** How often each kind of event has happened. */
  readonly counts: Record<string, number> = {}
  /** The results of promotions that announced a loss. */
  readonly lossyStates = new Set<VolumeState>()
  isHealed = false
  /** See `Model.lateServer`. */
  late: Server | undefined
  /** Its Node has been removed meanwhile. */
  isLateRemoved = false
  nowMs = 0
  restartAgent = (_server: Server): void => {}
  acknowledged: Writes = 0n
  #proposals: Proposal[] = []
  readonly #writeTimesMs: number[] = []

  constructor(
    readonly random: Random,
    readonly decide: Decisions,
    readonly spec: VolumeSpec,
    names: string[],
  ) {
    this.servers = names.map((name) => ({
      name,
      isOn: true,
      hasAgent: true,
      hasQuorum: true,
      hasPod: false,
      revision: 0,
      firstRevision: 0,
      readySinceMs: 0,
      clockMs: 0,
    }))
    this.revisions = [{ epoch: 1, primary: names[0]!, populated: true, copies: [] }]
  }

  get stored(): VolumeState {
    return this.revisions.at(-1)!
  }

  server(name: string): Server {
    return this.servers.find((server) => server.name === name)!
  }

  viewOf({ revision }: Server): VolumeState {
    return this.revisions[revision]!
  }

  reaches(one: Server, other: Server): boolean {
    return one.isOn && other.isOn && !this.cuts.has(one.name + other.name) && !this.cuts.has(other.name + one.name)
  }

  canCall(from: Server, to: Server): boolean {
    return this.reaches(from, to) && to.hasAgent
  }

  note(who: string, event: string, detail = ''): void {
    this.counts[event] = (this.counts[event] ?? 0) + 1
    this.trace.push(`${this.nowMs / 1000} ${who} ${event} ${detail}`)
  }

  newWrite(): Writes {
    return 1n << BigInt(this.#writeTimesMs.push(this.nowMs) - 1)
  }

  oldestMsOf(writes: Writes): number | undefined {
    return writes === 0n ? undefined : this.#writeTimesMs[(writes & -writes).toString(2).length - 1]
  }

  /** The cluster continues from an earlier state. */
  restore(state: VolumeState): void {
    for (const proposal of this.#proposals.splice(0)) proposal.outcome = 'conflict'
    this.revisions.push({ ...state })
  }

  /** The proposal stays on its way even if its author crashes or stops waiting. */
  propose(author: string, revision: number, state: VolumeState): Proposal {
    const proposal = { author, revision, state }
    this.#proposals.push(proposal)
    return proposal
  }

  /** Proposals arrive in any order and arbitrarily late. */
  deliver(probability: number): void {
    for (const proposal of this.#proposals) {
      if (!this.random.chance(probability)) continue
      const { author, revision, state } = proposal
      proposal.outcome = this.decide.isSwapAllowed(revision, this.revisions.length - 1) ? 'stored' : 'conflict'
      // As in the API, an update that changes nothing keeps the resourceVersion.
      if (proposal.outcome === 'conflict' || Bun.deepEquals(state, this.stored)) continue
      const isNewPrimary = state.primary !== this.stored.primary
      const change = state.promotion ? 'failover' : 'handover'
      this.revisions.push(state)
      this.note(author, isNewPrimary ? change : 'update', JSON.stringify(state))
    }
    this.#proposals = this.#proposals.filter(({ outcome }) => !outcome)
  }

  /** Like `HeldVolume.update`. After `failed`, the change may still be stored. */
  *update(
    server: Server,
    change: (state: VolumeState) => VolumeState | undefined,
  ): Task<'stored' | 'declined' | 'failed'> {
    while (server.hasQuorum) {
      const revision = this.revisions.length - 1
      server.revision = revision
      const state = change(this.stored)
      if (!state) return 'declined'
      const proposal = this.propose(server.name, revision, state)
      while (!proposal.outcome) {
        yield
        if (!server.hasQuorum || (!this.isHealed && this.random.chance(0.1))) return 'failed'
      }
      if (proposal.outcome === 'conflict') continue
      server.revision = Math.max(server.revision, this.revisions.lastIndexOf(state))
      return 'stored'
    }
    return 'failed'
  }
}
