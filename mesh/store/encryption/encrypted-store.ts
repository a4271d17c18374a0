import { within } from '../../clock/deadline.ts'
import type {
  Change,
  Committed,
  Entry,
  HistoryItem,
  Listing,
  ListOptions,
  Revision,
  Store,
  StoreEvent,
  StoreWatch,
  Transaction,
} from '../store.ts'
import { MissingKeyError, type ValueCipher } from './value-cipher.ts'

interface EncryptedStoreOptions {
  cipher: ValueCipher
  /** Whether the values of this key are to be encrypted. They must be UTF-8 text. */
  isSensitive(key: string): boolean
  /** Writes are encrypted once this key exists. Reads are always decrypted. */
  enablingKey: string
}

/** A node that replays the log can meet a value shortly before the entry that delivers its key. */
const keyTimeoutMs = 60_000

/** Encrypts values before they are proposed, so the log, the view, checksums and images all have the same ciphertext. */
export class EncryptedStore implements Store {
  readonly #store: Store
  readonly #options: EncryptedStoreOptions

  constructor(store: Store, options: EncryptedStoreOptions) {
    this.#store = store
    this.#options = options
  }

  get revision(): Revision {
    return this.#store.revision
  }

  get compacted(): Revision {
    return this.#store.compacted
  }

  get watchable(): Revision {
    return this.#store.watchable
  }

  commit(transaction: Transaction): Promise<Committed> {
    return transaction.changes.some(this.#isSensitive)
      ? this.#commitSensitive(transaction)
      : this.#store.commit(transaction)
  }

  async get(key: string, at?: Revision): Promise<Entry | undefined> {
    const entry = await this.#store.get(key, at)
    return entry && this.#withKeys(() => this.#decrypted(key, entry))
  }

  async list(prefix: string, options?: ListOptions): Promise<Listing> {
    const listing = await this.#store.list(prefix, options)
    const entries = await this.#withKeys(() => listing.entries.map((entry) => this.#decrypted(entry.key, entry)))
    return { ...listing, entries }
  }

  async history(key: string, limit?: number): Promise<HistoryItem[]> {
    const items = await this.#store.history(key, limit)
    return this.#withKeys(() => items.map((item) => this.#decrypted(key, item)))
  }

  watch(prefix: string, after: Revision): StoreWatch {
    const watch = this.#store.watch(prefix, after)
    const closed = Promise.withResolvers<void>()
    const isSensitive = this.#isSensitive
    const decrypted = (events: StoreEvent[]) =>
      this.#withKeys(() => events.map((event) => this.#decryptedEvent(event)), closed.promise)
    return {
      close() {
        watch.close()
        closed.resolve()
      },
      async *[Symbol.asyncIterator]() {
        for await (const batch of watch) {
          yield batch.events.some(isSensitive) ? { ...batch, events: await decrypted(batch.events) } : batch
        }
      },
    }
  }

  /** The underlying store has only the ciphertext of a sensitive value. */
  compress(key: string, revision: Revision): Entry | undefined {
    return this.#options.isSensitive(key) ? undefined : this.#store.compress?.(key, revision)
  }

  barrier(): Promise<Revision> {
    return this.#store.barrier()
  }

  close(): Promise<void> {
    return this.#store.close()
  }

  /** For values that were read from the underlying store. */
  readonly decrypt = (key: string, value: Uint8Array): Uint8Array =>
    this.#options.isSensitive(key) ? this.#options.cipher.decrypt(key, value) : value

  readonly #isSensitive = ({ key }: { key: string }): boolean => this.#options.isSensitive(key)

  async #commitSensitive(transaction: Transaction): Promise<Committed> {
    const { cipher, enablingKey } = this.#options
    if ((await this.#store.get(enablingKey)) === undefined) return this.#store.commit(transaction)
    const encrypted = (change: Change): Change =>
      change.value instanceof Uint8Array && this.#isSensitive(change)
        ? { ...change, value: cipher.encrypt(change.key, change.value) }
        : change
    return this.#store.commit({ ...transaction, changes: transaction.changes.map(encrypted) })
  }

  #decrypted<T extends { value: Uint8Array | null }>(key: string, item: T): T {
    // Reading another value might decompress it.
    if (!this.#options.isSensitive(key)) return item
    const value = item.value && this.decrypt(key, item.value)
    return value === item.value ? item : { ...item, value }
  }

  #decryptedEvent(event: StoreEvent): StoreEvent {
    if (!this.#isSensitive(event)) return event
    const { key, value, previous } = event
    return { ...event, value: value && this.decrypt(key, value), previous: previous && this.decrypt(key, previous) }
  }

  async #withKeys<T>(decrypt: () => T, closed?: Promise<void>): Promise<T> {
    for (;;) {
      try {
        return decrypt()
      } catch (error) {
        if (!(error instanceof MissingKeyError)) throw error
        const changed = Promise.withResolvers<void>()
        const unsubscribe = this.#options.cipher.keys.onChange(() => changed.resolve())
        void closed?.then(() => changed.reject(error))
        await within(keyTimeoutMs, changed.promise, () => error).finally(unsubscribe)
      }
    }
  }
}
