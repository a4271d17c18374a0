import type { CommittedLog } from '../../log/committed-log.ts'
import { decodeTransaction } from '../operation.ts'
import type { RevisionBatch } from '../state.ts'
import type { Revision, StoreEvent } from '../store.ts'
import type { BlockRow, ChangeRow, ExpiryRow } from '../view/rows.ts'
import type { View } from '../view/view.ts'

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
  log: CommittedLog,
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
  for await (const { step, changes } of withChanges(steps, view, log)) {
    const events = changes && (await eventsOf(step.revision, changes, log, values))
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

async function newestRows(view: View, revision: Revision, bounds: RecentEventsBounds): Promise<BlockRow[]> {
  const rows: BlockRow[] = []
  let sizeBytes = 0
  for (let before = revision + 1; ; ) {
    const page = await view.newestBlocks(before, pageRows)
    for (const row of page) {
      sizeBytes += row.sizeBytes
      if (rows.length >= bounds.maxOperations || sizeBytes > bounds.maxBytes) return rows
      rows.push(row)
    }
    if (page.length < pageRows) return rows
    before = page.at(-1)!.revision
  }
}

type Step = BlockRow | ExpiryRow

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
  log: CommittedLog,
): AsyncGenerator<{ step: Step; changes?: Change[] }> {
  const doneBy = async (step: Step) => {
    if ('keys' in step) return step.keys.map((key) => ({ key, value: null }))
    const block = await log.get(step.block)
    return block && decodeTransaction(block.payload).changes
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
  log: CommittedLog,
  values: Map<string, Version>,
): Promise<StoreEvent[] | undefined> {
  const events: StoreEvent[] = []
  let isWhole = true
  for (const { key, value, row, rowBefore } of changes) {
    const before = values.get(key) ?? (await versionOf(key, rowBefore, log))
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
async function versionOf(key: string, row: ChangeRow | undefined, log: CommittedLog): Promise<Version | undefined> {
  if (row === undefined) return { value: null, revision: 0 }
  if (row.deleted) return { value: null, revision: row.revision }
  const block = row.kind === 'pruned' ? undefined : await log.get(row.block)
  if (block === undefined) return undefined
  const change = decodeTransaction(block.payload).changes.findLast((one) => one.key === key)
  return change && { value: change.value, revision: row.revision }
}
