import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { PrefixMirror } from '../../../../mesh/store/prefix-mirror.ts'
import type { Change, Precondition, Store } from '../../../../mesh/store/store.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { followKeys, type KeyWriter, keyWriter } from '../../../framework/state/store-keys.ts'
import { readPending, removePending, writePending } from './pending-files.ts'
import { emptyTables, type Kind, keyOf, type MarkKind, messageFor, type Tables, type UserChange } from './records.ts'
import { userKeys } from './state.ts'

export interface LedgerOptions {
  store: Store
  nodeName: string
  /** For the pending changes. */
  directory: string
  nowMs(): number
  log: Logger
}

/** Further changes are refused until quorum returns. */
const maxPending = 10_000
const batchSize = 200
export const keepExpiredMs = 30 * 24 * 3600_000

const decode = (bytes: Uint8Array): UserChange['value'] => JSON.parse(Buffer.from(bytes).toString())

/** This node's copy of the records: those in the store, and the pending changes that apply here before they are committed. */
export class Ledger {
  tables: Tables = emptyTables()
  /** Commits the pending changes. */
  readonly flusher: Reconciler
  readonly pending = new Set<UserChange>()
  readonly #listeners = new Set<() => void>()
  readonly #write: KeyWriter
  #mirror: PrefixMirror | undefined

  private constructor(readonly options: LedgerOptions) {
    this.#write = keyWriter(userKeys, options.store, options.nodeName)
    this.flusher = new Reconciler({
      reconcile: () => this.#flush(),
      failed: (error) => options.log.debug('changes to users are not committed yet', { error: error.message }),
      retry: { firstMs: 200, maxMs: 5000 },
    })
  }

  /** Works without quorum. */
  static async open(options: LedgerOptions): Promise<Ledger> {
    const { directory, log } = options
    const ledger = new Ledger(options)
    ledger.#mirror = await followKeys(userKeys.prefix, options, (changes, isAll) => {
      if (isAll) ledger.tables = emptyTables()
      ledger.#apply(isAll ? [...ledger.#decoded(changes), ...ledger.pending] : ledger.#decoded(changes))
    })
    for (const change of await readPending(directory, log)) {
      change.value.node ||= options.nodeName
      ledger.add(change)
    }
    return ledger
  }

  async stop(): Promise<void> {
    // A commit may be waiting for quorum. Its changes are on disk.
    void this.flusher.stop()
    await this.#mirror?.stop()
  }

  /** Calls the listener after a mark has changed. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Reads these records from the store, without waiting for the mirror. */
  async refresh(records: readonly Omit<UserChange, 'value'>[]): Promise<void> {
    const entries = await Promise.all(records.map((record) => this.options.store.get(keyOf(record))))
    this.#apply(this.#decoded(entries.filter((entry) => entry !== undefined)))
  }

  /** The time is later than that of the record that it replaces, even if the clock was set back. */
  stamp(replaced?: { timeMs: number }): { timeMs: number; node: string } {
    const { nowMs, nodeName } = this.options
    return { timeMs: Math.max(Math.floor(nowMs()), (replaced?.timeMs ?? 0) + 1), node: nodeName }
  }

  mark(kind: MarkKind, subject: string, isSet: boolean): UserChange {
    return { kind, subject, value: { isSet, ...this.stamp(this.tables[kind].get(subject)) } }
  }

  /** Applies a change at once, and commits it in the background. It is lost at a restart until then. */
  add(change: UserChange, delayMs = 0): void {
    this.pending.add(change)
    this.#apply([change])
    this.flusher.wakeAfter(delayMs)
  }

  /** Like `add`, but the change survives a restart. */
  async hold(change: UserChange, delayMs = 0): Promise<void> {
    const { directory, log } = this.options
    if (!this.#isNew(change)) return
    if (this.pending.size >= maxPending)
      throw new AdminRefusal(`${maxPending} changes to users are waiting for quorum: restore quorum first`)
    this.#apply([change])
    // A full disk must not prevent a revocation.
    await writePending(directory, change).catch((error: Error) =>
      log.warn('a change to users is only in memory until it is committed', { error: error.message }),
    )
    this.add(change, delayMs)
  }

  /** Needs quorum. Skips a change if the store has a later record. */
  async commit(changes: readonly UserChange[]): Promise<void> {
    for (let start = 0; start < changes.length; start += batchSize) {
      const batch = changes.slice(start, start + batchSize)
      await this.#commitBatch(batch)
      this.#apply(batch)
    }
  }

  async #commitBatch(batch: UserChange[]): Promise<void> {
    const { store } = this.options
    const latest = new Map(
      batch.toSorted((a, b) => a.value.timeMs - b.value.timeMs).map((one) => [keyOf(one), one.value]),
    )
    const preconditions: Precondition[] = []
    const changes: Change[] = []
    for (const [key, value] of latest) {
      const stored = await store.get(key)
      if (stored && decode(stored.value).timeMs >= value.timeMs) continue
      preconditions.push({ key, revision: stored?.revision ?? 0 })
      changes.push({ key, value: Buffer.from(JSON.stringify(value)) })
    }
    if (changes.length === 0) return
    for (const key of this.#expiredKeys().take(batchSize)) if (!latest.has(key)) changes.push({ key, value: null })
    await this.#write(changes, { preconditions, message: messageFor(batch) })
  }

  /** Marks never expire, so a wrong clock cannot undo a revocation. */
  *#expiredKeys(): Generator<string> {
    const limitMs = this.options.nowMs() - keepExpiredMs
    for (const kind of ['certificate', 'seen'] as const) {
      for (const [subject, { expiresMs }] of this.tables[kind]) if (expiresMs < limitMs) yield keyOf({ kind, subject })
    }
  }

  async #flush(): Promise<void> {
    const changes = [...this.pending]
    await this.commit(changes)
    for (const change of changes) {
      this.pending.delete(change)
      await removePending(this.options.directory, change)
    }
  }

  /** Applies deletions, and yields the other changes. */
  *#decoded(entries: readonly Change[]): Generator<UserChange> {
    for (const { key, value } of entries) {
      const [, kind, encoded] = key.split('/') as [string, Kind, string]
      const subject = decodeURIComponent(encoded)
      if (value) yield { kind, subject, value: decode(value) }
      else this.tables[kind]?.delete(subject)
    }
  }

  /** False for a kind of a later release. */
  #isNew({ kind, subject, value }: UserChange): boolean {
    return kind in this.tables && (this.tables[kind].get(subject)?.timeMs ?? -1) < value.timeMs
  }

  #apply(changes: Iterable<UserChange>): void {
    let hasMark = false
    for (const change of changes) {
      if (!this.#isNew(change)) continue
      const table: Map<string, UserChange['value']> = this.tables[change.kind]
      table.set(change.subject, change.value)
      hasMark ||= 'isSet' in change.value
    }
    if (hasMark) for (const listener of [...this.#listeners]) listener()
  }
}
