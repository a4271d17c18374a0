import { maxRecentIds, type Outcome } from '../recent-ids.ts'
import { type Applied, idOf, type RecentId, type State } from '../state.ts'
import { StoreError, type StoreErrorCode, type Transaction } from '../store.ts'
import { type Address, isCompact } from './address.ts'
import { type PackedBatch, packCopies, packTexts } from './packed-batch.ts'
import { changeKinds, type ExpiryRow, type RecentRow, type RetainedTotals } from './rows.ts'

/** One payload of a block, and what applying it did. */
interface AppliedPayload {
  address: Address
  timeMs: number
  sizeBytes: number
  /** Undefined for an empty payload. */
  transaction: Transaction | undefined
  applied: Applied
}

/** About what a row takes in memory. */
const rowBytes = 64
/** A payload counts with this share of its size, which limits how much of the log a start must apply again. */
const payloadShare = 1 / 16

/** Collects what transactions changed, as plain numbers, until the view's thread indexes it. */
export class ViewBatch {
  /** Decides when the batch is written. */
  weightBytes = 0
  readonly totals: RetainedTotals = { durable: 0, transient: 0, sinceMs: null }
  readonly #keys: string[] = []
  readonly #changes: number[] = []
  readonly #transactions: number[] = []
  readonly #copies = new Map<string, Uint8Array>()
  readonly #expiries: ExpiryRow[] = []
  /** A ring, because only the newest outcomes are stored. */
  readonly #outcomes: RecentRow[] = []
  #outcomeCount = 0

  /** `state` is the one after the payload. */
  record({ address, timeMs, sizeBytes, transaction, applied }: AppliedPayload, state: State): void {
    const retention = transaction?.class ?? 'transient'
    const kind = changeKinds.indexOf(retention)
    let live = 0
    let written = 0
    for (const { events, expiry, revision } of applied.batches) {
      for (const { key, created, value } of events) {
        const expiresMs = state.get(key)?.expiresMs ?? 0
        this.#keys.push(key)
        this.#changes.push(revision, created, timeMs, expiry ? -1 : address, value === null ? 1 : 0, kind, expiresMs)
        this.weightBytes += rowBytes
        if (value === null || isCompact(address)) continue
        this.#copies.set(key, value)
        this.weightBytes += value.length
      }
      if (expiry) this.#expiries.push({ revision, timeMs, keys: events.map(({ key }) => key) })
      else if (events.length > 0) {
        written = revision
        live = events.length === 1 ? 1 : new Set(events.map(({ key }) => key)).size
        this.totals.sinceMs ??= timeMs
      }
    }
    this.#transactions.push(address, written, timeMs, kind, sizeBytes, live)
    this.totals[retention] += sizeBytes
    this.weightBytes += rowBytes + sizeBytes * payloadShare
    if (transaction !== undefined && applied.outcome !== undefined && !applied.isRepeated)
      this.#outcomes[this.#outcomeCount++ % maxRecentIds] = recentRow(idOf(transaction), applied.outcome)
  }

  pack(position: PackedBatch['position']): PackedBatch {
    const oldest = this.#outcomeCount % maxRecentIds
    const outcomes = [...this.#outcomes.slice(oldest), ...this.#outcomes.slice(0, oldest)]
    return {
      position,
      keys: packTexts(this.#keys),
      changes: new Float64Array(this.#changes),
      transactions: new Float64Array(this.#transactions),
      copies: packCopies(this.#copies),
      outcomes: {
        ids: packTexts(outcomes.map(({ id }) => id)),
        numbers: new Float64Array(outcomes.flatMap(({ revision, timeMs }) => [revision, timeMs])),
        refusals: packTexts(outcomes.map(({ refusal }) => refusal)),
      },
      expiries: this.#expiries,
    }
  }
}

function recentRow(id: string, outcome: Outcome): RecentRow {
  if ('committed' in outcome) return { id, ...outcome.committed, refusal: '' }
  const { code, message, detail } = outcome.refused
  return { id, revision: 0, timeMs: 0, refusal: JSON.stringify({ code, message, detail }) }
}

export function recentIdOf(row: RecentRow): RecentId {
  const { revision, timeMs } = row
  const space = row.id.lastIndexOf(' ')
  const id = { origin: row.id.slice(0, space), counter: Number(row.id.slice(space + 1)) }
  if (row.refusal === '') return { id, outcome: { committed: { revision, timeMs } } }
  const { code, message, detail } = JSON.parse(row.refusal) as { code: StoreErrorCode; message: string; detail: object }
  return { id, outcome: { refused: new StoreError(code, message, detail) } }
}
