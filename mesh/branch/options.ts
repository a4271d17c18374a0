/** What a `Branch` needs from its node, and what it reports back. */
import type { Clock } from '../clock/clock.ts'
import type { Logger } from '../logger/logger.ts'
import type { Revision, Store } from '../store/store.ts'
import type { BranchRules } from './branch-rules.ts'

export interface BranchOptions {
  /** This node's key and member number. The lowest number becomes primary. */
  self: { key: string; number: number }
  /** The keys of the site's nodes, with or without this node. Called whenever they are needed. */
  siteMembers(): Iterable<string>
  /** Whether this node may start a branch. Unmerged records, or a neighbour's branch, override false. */
  isEnabled(): boolean
  rules: BranchRules
  hooks: BranchHooks
  main: Main
  disk: BranchDisk
  transport: BranchTransport
  clock: Clock
  logger: Logger
  /** Refusable records are refused beyond this, and all records beyond twice as much. Default 64 MB. */
  maxJournalBytes?: number
}

/** This node's part in one opening. A member that is dropped and joins again gets a new `Opening` with the same id. */
export interface Opening {
  readonly id: string
  /** Refuses writes with NoQuorum after `ending`. Stays readable until the next `opened` or `closed` has resolved. */
  readonly store: Store
  readonly isPrimary: boolean
  readonly primary: string
  /** The current members' keys, including the primary's. */
  readonly members: readonly string[]
  /** Aborts as soon as the opening starts to end, even while `opened` is still running. */
  readonly signal: AbortSignal
  /** How many disks had a recent commit of this node when it was acknowledged. Undefined if it needed no record. */
  disksOf(revision: Revision): number | undefined
}

/** Called one at a time, and awaited for up to a minute each: (`opened`, `membersChanged`*, `ending`)*, then `closed`. */
export interface BranchHooks {
  /** Switch to this store, which already accepts writes. After a rejection, this node leaves and tries again later. */
  opened(opening: Opening): Promise<void> | void
  membersChanged?(opening: Opening): Promise<void> | void
  /** Stop the controllers. A merge, another opening or the node's shutdown follows. */
  ending(opening: Opening): Promise<void> | void
  /** Switch back to main, whose local copy has all records. Also called if records were merged without an opening. */
  closed(): Promise<void> | void
}

export interface BranchStatus {
  /** `opening`: this node has left main, and is in no opening at the moment. */
  phase: 'main' | 'opening' | 'open' | 'merging'
  /** Cluster time at which this node left main or returned to it. */
  sinceMs: number
  primary: string | undefined
  /** Already set when `BranchRules.replay` is called. */
  members: readonly string[]
  unmergedRecords: number
  unmergedBytes: number
  /** Clients' writes are refused until the merge. */
  isFull: boolean
  /** Since this node left main. */
  failedMerges: number
  lastError: string | undefined
  /** Describes a damaged file that was found at the start. */
  damage: string | undefined
}

/** The replicated store, as this node sees it. */
export interface Main {
  /** The local copy. Only `barrier` needs a quorum. */
  store: Pick<Store, 'revision' | 'list' | 'barrier'>
  /** Resolves if a quorum responds. Otherwise it must reject eventually. */
  probe(): Promise<unknown>
  /** Makes the local copy survive a power cut. */
  sync(): Promise<void>
  /** How long ago a leader was last heard. */
  silenceMs(): number
  /** This node is a quorum by itself, so failed probes mean that it is slow, and not that it is cut off. */
  isOnlyVoter(): boolean
  /** Calls the listener repeatedly while the leader is overdue, until the returned function is called. */
  onOverdue(listener: () => void): () => void
}

/** A directory. Every change is durable once it resolves. */
export interface BranchDisk {
  list(): Promise<string[]>
  read(name: string): Promise<Uint8Array>
  /** Creates the file if necessary, cuts it to `offset` bytes, and appends. A failure may leave a part of the bytes. */
  append(name: string, offset: number, bytes: Uint8Array): Promise<void>
  /** Atomic. */
  replace(name: string, chunks: Iterable<Uint8Array>): Promise<void>
  remove(name: string): Promise<void>
}

/** An ordered, authenticated byte stream with a peer. */
export interface Connection {
  /** Resolves when the stream accepts more. */
  write(bytes: Uint8Array): Promise<void>
  /** The next bytes. Rejects, or resolves with undefined, once either end has closed. */
  read(): Promise<Uint8Array | undefined>
  /** Bytes in flight may be lost. */
  close(): void
}

export interface BranchTransport {
  connect(peer: string, timeoutMs: number): Promise<Connection>
  listen(accept: (connection: Connection, peer: string) => void): void
}
