import type { Rank } from './election.ts'
import type { Lifecycle } from './lifecycle.ts'
import type { BranchOptions } from './options.ts'
import type { QuorumMonitor } from './quorum-monitor.ts'
import type { BranchStorage } from './storage.ts'

/** What outlives the openings on a node. */
export interface BranchContext extends BranchOptions {
  storage: BranchStorage
  quorum: QuorumMonitor
  lifecycle: Lifecycle
}

/** A node's part in one opening: `Primary` or `Member`. */
export interface Role {
  readonly follows?: Rank
  /** Resolves when the node has left the opening, and none of its writes is under way. */
  run(): Promise<void>
  /** Makes `run` end soon, with the error if there is one. */
  end(error?: Error): void
}
