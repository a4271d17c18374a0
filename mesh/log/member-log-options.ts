import type { Duplex } from 'streamx'
import type { Clock } from '../clock/clock.ts'
import type { Logger } from '../logger/logger.ts'
import type { Leadership } from '../raft/effects.ts'
import type { NodeId } from '../raft/entry.ts'
import type { AdoptedState } from './adopted-state.ts'
import type { FeedStream } from './operations/learner-feed.ts'
import type { StoredDamage } from './operations/stored-damage.ts'
import type { Transport } from './transport.ts'

export interface MemberLogOptions {
  /** Directory of the cores; made when absent. */
  directory: string
  /** 32 secret bytes of the keyring, and the number that makes another operations core of them. */
  seed: Uint8Array
  generation: number
  /** 32 secret bytes of this node alone. */
  secret: Uint8Array
  cluster: string
  id: NodeId
  /**
   * The first voters of a new cluster, the same on each of them. Empty: a node that the leader will tell, after
   * `fetchOperations`. Not looked at when there is a log already.
   */
  voters: NodeId[]
  transport: Transport
  /** The node that is asked first whether it leads. A new member may know no voter yet. */
  leaderHint?: NodeId | null
  clock: Clock
  /** Uniform in [0, 1). */
  random: () => number
  logger: Logger
  /**
   * Opens a stream whose other end is some voter's `replicate`, for a node that lags behind what the others keep in
   * their Raft logs. Any will do; the leader, when known, is up to date.
   */
  openReplication(leader: NodeId | null): Promise<Duplex>
  /** Opens a stream whose other end is a peer's `sendFeed`. Absent: learners get entries from the leader. */
  openFeed?(from: number, avoid: readonly NodeId[]): Promise<FeedStream>
  /** The state above, for a node that lags further behind than others keep operations. Absent: they keep all. */
  state?: AdoptedState
  /** Collects the damage found in the log's files, so that the store can repair it. */
  damage?: StoredDamage
  /** Told at each change, from the first election on. */
  leadershipChanged?(leadership: Leadership): void
  /** Told once: this node takes no further part until it is started again (its disk failed, or its build is too old). */
  failed?(error: Error): void
  /** Default 16 MiB: entries kept in memory for voters that lag. */
  maxKeptBytes?: number
  /** Default 100 ms. */
  tickMs?: number
  /** For tests: what an older or newer build knows. */
  knownFeatureLevel?: number
  /** Of a payload: it may be committed up to a second later, together with others. Default: none may. */
  mayWait?(payload: Uint8Array): boolean
  /** Whether nodes that do not wait for the payload may apply it late, although it is committed at once. */
  mayDelay?(payload: Uint8Array): boolean
  /** Only payloads of one class share a block, so that they can be cleared together. Default: there is one class. */
  batchClassOf?(payload: Uint8Array): string | undefined
  /** Until then a proposal looks for a leader that commits it. Default 8 s, below the store's own deadline. */
  proposeTimeoutMs?: number
  /** At the leader: undefined when the clock may stamp; else resolves when it may. Default: it always may. */
  agreedOnTime?(): Promise<void> | undefined
}
