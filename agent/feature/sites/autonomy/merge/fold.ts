/** Replaces the marks of a merged journal's subjects by one mark. */
import type { TransactionDraft } from '../../../../../api/resource/definition.ts'
import type { Journal } from '../../../../../mesh/branch/branch-rules.ts'
import type { Entry, Store } from '../../../../../mesh/store/store.ts'
import { decodeMark, horizonKey, journalMarkKey, markChange, subjectMarkKey } from './marks.ts'

/** Main keeps the marks of this many journals of each primary. */
export const maxJournalMarks = 1000
/** Keeps a transaction short on a slow line. */
const maxDeletions = 250

/** The next transaction that folds a journal whose records are all merged. It has no changes once that is done. */
export async function foldingDraft(store: Store, { id, primary, records }: Journal): Promise<TransactionDraft> {
  const key = journalMarkKey(id)
  const present = await store.get(key)
  const known = decodeMark(present?.value).upTo
  const upTo = Math.max(known, records.at(-1)!.revision)
  // Higher marks belong to a node that is merging a longer copy.
  const { entries } = await store.list(subjectMarkKey(id, ''))
  const draft = deletionOf(entries.filter(({ value }) => decodeMark(value).upTo <= upTo).slice(0, maxDeletions))
  draft.preconditions.push({ key, revision: present?.revision ?? 0 })
  if (upTo > known) draft.changes.push(markChange(key, { upTo, primary }))
  return draft
}

/** The next transaction that drops the primary's oldest journal marks beyond the limit, and moves its horizon past them. */
export async function pruningDraft(store: Store, primary: string): Promise<TransactionDraft> {
  const { entries } = await store.list(journalMarkKey(''))
  const own = entries.filter(({ value }) => decodeMark(value).primary === primary)
  const dropped = own
    .sort((a, b) => a.revision - b.revision)
    .slice(0, -maxJournalMarks)
    .slice(0, maxDeletions)
  const draft = deletionOf(dropped)
  if (dropped.length === 0) return draft
  const key = horizonKey(primary)
  const horizon = await store.get(key)
  const upTo = Math.max(...[horizon, ...dropped].map((entry) => decodeMark(entry?.value).upTo))
  draft.preconditions.push({ key, revision: horizon?.revision ?? 0 })
  draft.changes.push(markChange(key, { upTo }))
  return draft
}

function deletionOf(entries: readonly Entry[]): TransactionDraft {
  return {
    preconditions: entries.map(({ key, revision }) => ({ key, revision })),
    changes: entries.map(({ key }) => ({ key, value: null })),
  }
}
