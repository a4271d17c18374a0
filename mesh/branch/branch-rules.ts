/** What a branch needs from the layer that understands the stored values. */
import type { Entry, Revision, Transaction } from '../store/store.ts'

/** What has to survive of one transaction on a branch. */
export interface JournalRecord {
  /** The transaction's branch revision. It orders the records of all journals of a site. */
  revision: Revision
  timeMs: number
  /** From `BranchRules.record`. */
  data: Uint8Array
}

/** The records of one opening, oldest first. A member's copy may lack the last ones. */
export interface Journal {
  /** Unique in the cluster, and usable in keys and file names. */
  id: string
  /** The key of the node that wrote it. */
  primary: string
  records: readonly JournalRecord[]
}

export interface BranchRules {
  /** The state with which an opening starts: a state of main, with all records that it lacks. Pure. */
  replay(base: readonly Entry[], journals: readonly Journal[]): Map<string, Uint8Array>

  /**
   * What to journal of a transaction whose preconditions hold; undefined if it can be derived again. Pure. `read` shows the state
   * before the transaction. A record that `isRefusable` is refused once the journals are full.
   */
  record(
    transaction: Transaction,
    read: (key: string) => Uint8Array | undefined,
  ): { data: Uint8Array; isRefusable: boolean } | undefined

  /**
   * Merges the records into main, and resolves with a revision of main that has them all. It may be interrupted, repeated, and run
   * by several nodes at once. `progressed` is called after each transaction.
   */
  merge(journals: readonly Journal[], signal: AbortSignal, progressed: () => void): Promise<Revision>

  /** The branch revision up to which this node's copy of main has all records of the journal; 0 if none. Needs no quorum. */
  mergedUpTo(journalId: string): Promise<Revision>
}
