import type { Entry, EntryKind, NodeId, Term } from './entry.ts'
import type { Progress } from './progress.ts'
import type { State } from './state.ts'

/** What the components of a Raft node call on each other. Each component is a class that works on the shared state. */
export interface ComponentInterfaces {
  readonly state: State
  readonly election: {
    becomeFollower(term: Term, leader: NodeId | null): void
    campaign(isTransfer: boolean): void
    mayBeNeeded(): boolean
    syncProgress(): void
  }
  readonly replication: {
    lead(): void
    append(kind: EntryKind, data: Uint8Array): Entry
    heartbeatVoters(): void
  }
  readonly follower: {
    hears(leader: NodeId): void
    advanceCommit(commit: number): void
  }
  readonly reads: {
    readonly round: number
    startLeading(): void
    stopLeading(): void
    onCommit(): void
    onConfirmation(progress: Progress, round: number): void
  }
  readonly changes: { onCommit(): void }
  readonly snapshots: { start(to: NodeId, progress: Progress): void }
  readonly transfer: {
    abort(): void
    onProgress(id: NodeId): void
    handOver(): void
  }
  readonly feed: {
    offer(id: NodeId, progress: Progress): void
    tell(id: NodeId, progress: Progress): void
    recall(id: NodeId, progress: Progress): void
    supply(id: NodeId, progress: Progress): void
  }
}
