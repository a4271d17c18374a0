import type { Entry, HardState, Index, NodeId } from './entry.ts'
import type { SnapshotMetadata } from './message.ts'

/** Every queue's bound. Bytes are those of `sizeBytesOf`. */
export interface Limits {
  /** A follower that hears no leader for this many ticks, up to twice as many, campaigns. */
  electionTicks: number
  /** The heartbeat interval on fixed timing. */
  heartbeatTicks: number
  /** The intervals of slow heartbeats. */
  slowVoterTicks: number
  slowLearnerTicks: number
  /** How long the commit of entries that may wait is kept from a follower, so that it can travel with the next append. */
  deferredCommitTicks: number
  /** An append message carries at most this many bytes of entries, or one larger entry. */
  maxAppendBytes: number
  /** Appends on their way to one node. */
  maxInflightAppends: number
  maxInflightBytes: number
  /** Proposals that are not committed yet; beyond it they are refused with `Overloaded`. */
  maxUncommittedEntries: number
  maxUncommittedBytes: number
  /** A larger proposal is refused with `TooLarge`. */
  maxEntryBytes: number
  /** Entries handed out in `apply` and not yet reported with `applied`. */
  maxApplyingEntries: number
  /** Nodes whose forwarded reads wait for one round; more are ignored, they ask again. */
  maxForwardingNodes: number
}

export const defaultLimits: Limits = {
  electionTicks: 10,
  heartbeatTicks: 1,
  slowVoterTicks: 50,
  slowLearnerTicks: 200,
  deferredCommitTicks: 25,
  maxAppendBytes: 1024 * 1024,
  maxInflightAppends: 64,
  maxInflightBytes: 16 * 1024 * 1024,
  maxUncommittedEntries: 16_384,
  maxUncommittedBytes: 64 * 1024 * 1024,
  maxEntryBytes: 8 * 1024 * 1024,
  maxApplyingEntries: 4096,
  maxForwardingNodes: 1024,
}

/** What the transport knows about other nodes. The answers may change at any time, and affect only timing. */
export interface Paths {
  /** Undefined if it was not measured. */
  roundTripTicks(node: NodeId): number | undefined
  /** A counter that changes whenever anything arrives from the node, including parts of a message. */
  receivedBytes?(node: NodeId): number | undefined
  /** The node is on the local network, where saving a packet is not worth any delay. */
  isLocal?(node: NodeId): boolean
}

export interface RaftOptions {
  id: NodeId
  /**
   * What the log stands on: {index: 0, term: 0} and the first configuration in a new cluster, the same on each of its
   * voters; later a snapshot's position, or wherever a promoted voter starts.
   */
  base: SnapshotMetadata
  /** The entries on disk, from base.index + 1 on. */
  entries?: readonly Entry[]
  hardState?: HardState
  /** What the state on disk has applied; at least base.index, which is the default. */
  applied?: Index
  /** What of the entries is known to be committed; at least `applied`, which is the default. */
  committed?: Index
  /** Uniform in [0, 1). */
  random: () => number
  limits?: Partial<Limits>
  /** Absent: fixed timing, for a transport that cannot report new links. All nodes of a log must agree. */
  paths?: Paths
}
