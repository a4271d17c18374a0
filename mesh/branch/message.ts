/** The protocol between the nodes of a site. Fields may be added; any other change needs a new tunnel purpose. */
import type { StateEntry } from '../store/state-entry.ts'
import type { Committed, Entry, Revision, StoreError, Transaction } from '../store/store.ts'
import type { Journal } from './branch-rules.ts'
import type { Rank, Stance } from './election.ts'
import type { Holdings } from './storage.ts'

/** One revision of an opening. Without a transaction, keys have expired. */
export interface Step extends Committed {
  transaction?: Transaction
  /** What is journaled. */
  data?: Uint8Array
}

export interface Receipt extends Committed {
  /** Undefined if nothing was journaled. */
  disks?: number
}

export type Message =
  | { type: 'heartbeat'; stallMs: number }
  // A survey.
  | { type: 'hello' }
  | { type: 'stance'; number: number; stance: Stance; follows?: Rank }
  // Joining, in this order. A transfer to the primary follows `fetch`, and one to the member precedes `state`.
  | { type: 'invite'; number: number }
  | { type: 'accept'; holdings: Holdings }
  | { type: 'fetch'; holdings: Holdings }
  | { type: 'state'; entries: StateEntry[] }
  | { type: 'open'; id: string; start: Revision; revision: Revision }
  // A transfer.
  | { type: 'base-page'; entries: Entry[] }
  | { type: 'base'; revision: Revision }
  | { type: 'records'; journal: Journal }
  | { type: 'transferred' }
  // In an opening. A request without a transaction is a barrier.
  | { type: 'members'; members: string[] }
  | { type: 'steps'; steps: Step[] }
  | { type: 'synced'; revision: Revision }
  | { type: 'request'; id: number; transaction?: Transaction }
  | { type: 'receipt'; id: number; receipt: Receipt }
  | ({ type: 'refusal'; id: number } & Pick<StoreError, 'code' | 'message' | 'detail'>)
  | { type: 'merging' }
