import type { RevisionBatch } from '../state.ts'
import type { Revision, StoreEvent } from '../store.ts'
import type { ChangeRow, ExpiryRow, TransactionRow } from '../view/rows.ts'
import type { View } from '../view/view.ts'
import { type TransactionReader, valueIn } from './transaction-reader.ts'

interface RecentEventsBounds {
  maxOperations: number
  maxBytes: number
}

/** The newest revisions' events as watches need them, and the revision after which they are complete. */
interface RecentEvents {
  after: Revision
  batches: RevisionBatch[]
}

const pageRows = 512

/**
 * Makes the events that were there before a restart once more, from the history: so that watches go on where they were.
 * It ends where the bounds are reached, or where something of a block or of the version before is no longer kept.
 */
export async function recentEvents(
  view: View,
  reader: TransactionReader,
  revision: Revision,
  bounds: RecentEventsBounds,
): Promise<RecentEvents> {
  const rows = await newestRows(view, revision, bounds)
  const first = rows.at(-1)?.revision ?? revision + 1
  const expiries = await view.expiriesFrom(first)
  const steps = [...rows, ...expiries]
    .filter((step) => step.revision <= revision)
    .sort((a, b) => a.revision - b.revision)
  const values = new Map<string, Version>()
  let recent: RecentEvents = { after: first - 1, batches: [] }
  let expected = first
  for await (const { step, changes } of withChanges(steps, view, reader)) {
    const events = changes && (await eventsOf(step.revision, changes, reader, values))
    if (step.revision !== expected) recent = { after: step.revision - 1, batches: [] }
    if (events === undefined) recent = { after: step.revision, batches: [] }
    else recent.batches.push({ revision: step.revision, events, expiry: 'keys' in step })
    expected = step.revision + 1
  }
  return expected === revision + 1 ? recent : { after: revision, batches: [] }
}

interface Version {
  value: Uint8Array | null
  revision: Revision
}

async function newestRows(view: View, revision: Revision, bounds: RecentEventsBounds): Promise<TransactionRow[]> {
  const rows: TransactionRow[] = []
  let sizeBytes = 0
  for (let before = revision + 1; ;) {
    const page = await view.newestTransactions(before, pageRows)
    for (const row of page) {
      sizeBytes += row.sizeBytes
      if (rows.length >= bounds.maxOperations || sizeBytes > bounds.maxBytes) return rows
      rows.push(row)
    }
    if (page.length < pageRows) return rows
    before = page.at(-1)!.revision
  }
}

type Step = TransactionRow | ExpiryRow

/** What a step did to a key, with the key's newest rows of the history at that step and before it. */
interface Change {
  key: string
  value: Uint8Array | null
  row: ChangeRow | undefined
  rowBefore: ChangeRow | undefined
}

/** Without changes where the block is no longer kept. A page is asked for at once: each question goes to another thread. */
async function* withChanges(
  steps: Step[],
  view: View,
  reader: TransactionReader,
): AsyncGenerator<{ step: Step; changes?: Change[] }> {
  const doneBy = async (step: Step) => {
    if ('keys' in step) return step.keys.map((key) => ({ key, value: null }))
    return (await reader.read(step.address))?.changes
  }
  for (let first = 0; first < steps.length; first += pageRows) {
    const page = steps.slice(first, first + pageRows)
    const done = await Promise.all(page.map(doneBy))
    const asked = page.flatMap(({ revision }, i) =>
      (done[i] ?? []).flatMap(({ key }): [string, Revision][] => [
        [key, revision],
        [key, revision - 1],
      ]),
    )
    const rows = await view.changesAt(asked)
    let at = 0
    for (const [i, step] of page.entries()) {
      yield {
        step,
        changes: done[i]?.map(({ key, value }) => ({ key, value, row: rows[at++], rowBefore: rows[at++] })),
      }
    }
  }
}

/** Undefined when they cannot be made any longer. */
async function eventsOf(
  revision: Revision,
  changes: Change[],
  reader: TransactionReader,
  values: Map<string, Version>,
): Promise<StoreEvent[] | undefined> {
  const events: StoreEvent[] = []
  let isWhole = true
  for (const { key, value, row, rowBefore } of changes) {
    const before = values.get(key) ?? (await versionOf(key, rowBefore, reader))
    if (row?.revision !== revision) {
      // It deleted what was absent, or it has been pruned.
      if (row !== undefined && row.kind === 'pruned') isWhole = false
      continue
    }
    if (before === undefined) isWhole = false
    const previous = before?.value ?? null
    values.set(key, { value, revision })
    const { created, timeMs } = row
    const previousRevision = previous === null ? 0 : before!.revision
    events.push({ key, revision, timeMs, value, previous, previousRevision, created })
  }
  return isWhole ? events : undefined
}

/** Undefined when there was one that is no longer kept. */
async function versionOf(
  key: string,
  row: ChangeRow | undefined,
  reader: TransactionReader,
): Promise<Version | undefined> {
  if (row === undefined) return { value: null, revision: 0 }
  if (row.deleted) return { value: null, revision: row.revision }
  const transaction = row.kind === 'pruned' ? undefined : await reader.read(row.address)
  const value = transaction && valueIn(transaction, key)
  return value ? { value, revision: row.revision } : undefined
}
