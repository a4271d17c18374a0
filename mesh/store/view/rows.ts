import type { Revision } from '../store.ts'
import type { Address } from './address.ts'

/** A change as the view keeps it: where to find the value, not the value itself. */
export interface ChangeRow {
  key: string
  revision: Revision
  created: Revision
  timeMs: number
  /** -1 when the key's time to live ended. */
  address: Address
  deleted: boolean
  /** Pruned stands for one or more transient changes that are no longer known; its own fields are those of the first. */
  kind: ChangeKind
}

/** The position is the number in the database: append only. */
export const changeKinds = ['durable', 'transient', 'pruned'] as const
type ChangeKind = (typeof changeKinds)[number]

/** A row of the table `blocks`, which has one for each transaction that is not deleted. */
export interface TransactionRow {
  address: Address
  /** 0 when it changed nothing. */
  revision: Revision
  timeMs: number
  kind: ChangeKind
  sizeBytes: number
  /** The number of its changes that the history still shows. */
  live: number
}

/** Keys whose time to live ended, all in one revision. */
export interface ExpiryRow {
  revision: Revision
  timeMs: number
  keys: string[]
}

export interface EntryRow {
  key: string
  value: Uint8Array
  revision: Revision
  created: Revision
  expiresMs: number
}

/** An entry whose value is stored only in its transaction. */
export interface ReferenceRow extends Omit<EntryRow, 'value'> {
  address: Address
}

export interface RecentRow {
  id: string
  revision: Revision
  timeMs: number
  /** JSON of the refusal, or '' when the transaction was committed. */
  refusal: string
}

/** How far the view has applied the operations. */
export interface ViewPosition {
  /** Number of operations applied, that is the index of the next block. */
  applied: number
  revision: Revision
  timeMs: number
  term: number
  /** Reads at revisions below this one are refused. */
  compacted: Revision
}

/** Keys from one to another, both included. */
export interface KeyRange {
  from: string
  to: string
}

/** Locates a past transaction. */
export interface OperationPosition {
  revision: Revision
  timeMs: number
  address: Address
}

/** The total bytes of retained transactions in each class, and the time of the oldest. */
export interface RetainedTotals {
  durable: number
  transient: number
  sinceMs: number | null
}

/**
 * Entries sent from the view's thread. Their values share one buffer, because postMessage copies each object
 * separately.
 */
export interface EntryPage {
  rows: (Omit<EntryRow, 'value'> & { sizeBytes: number })[]
  values: Uint8Array
}
