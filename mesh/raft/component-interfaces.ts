import type { Entry, EntryKind, Index, NodeId, Term } from './entry.ts'
import type { Announcement, PreVote } from './message.ts'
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
    heardLeader(): void
    leaderFailed(leader: NodeId): void
    answerPreVote(preVote: PreVote): void
  }
  readonly heartbeats: {
    lead(): void
    review(): void
    flush(): void
    greet(id: NodeId): void
    requestVoters(): void
    notify(id: NodeId, progress: Progress): void
  }
  readonly suspicion: {
    readonly hasFailed: boolean
    readonly isWaiting: boolean
    readonly isAlarmed: boolean
    readonly slackTicks: number
    clear(): void
    probe(): void
    defers(preVote: PreVote): boolean
  }
  readonly replication: {
    lead(): void
    append(kind: EntryKind, data: Uint8Array): Entry
    hurryCommit(id: NodeId): void
  }
  readonly follower: {
    acknowledge(to: NodeId, match: Index): void
    hears(leader: NodeId, isRoutine?: boolean): void
    advanceCommit(commit: number): void
  }
  readonly reads: {
    readonly round: number
    readonly isWaiting: boolean
    askAgain(): void
    startLeading(): void
    stopLeading(): void
    onCommit(): void
    onConfirmation(progress: Progress, round: number): void
  }
  readonly changes: { onCommit(): void; repeatIfMissed(id: NodeId, match: Index): void }
  readonly snapshots: { start(to: NodeId, progress: Progress): void }
  readonly transfer: {
    readonly isUnderWay: boolean
    readonly target: NodeId | undefined
    abort(): void
    onProgress(id: NodeId): void
    handOver(): void
  }
  readonly feed: {
    offer(id: NodeId, progress: Progress): void
    tell(id: NodeId, progress: Progress, elsewhere: boolean, response: Announcement['response']): void
    recall(id: NodeId, progress: Progress): void
    supply(id: NodeId, progress: Progress): void
  }
}
