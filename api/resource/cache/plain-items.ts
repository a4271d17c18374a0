import type { Store } from '../../../mesh/store/store.ts'
import type { Item } from './item.ts'

/** Smaller objects would save less than compression's bookkeeping costs. */
const minItemBytes = 1024
/** Compressing this much takes about 2 ms. */
const bytesPerTurn = 512 * 1024

/**
 * The objects that were written last, which stay uncompressed. Beyond a limit, the store compresses the oldest, a few in
 * each turn of the event loop. A small cluster never reaches that limit.
 */
export class PlainItems {
  readonly #store: Pick<Store, 'compress'>
  readonly #maxBytes: number
  /** Oldest first. */
  readonly #items = new Set<Item>()
  #sizeBytes = 0
  #totalBytes = 0
  #isScheduled = false

  constructor(store: Pick<Store, 'compress'>, maxBytes: number) {
    this.#store = store
    this.#maxBytes = maxBytes
  }

  /** The uncompressed size of all objects, including those that are compressed now. */
  get totalBytes(): number {
    return this.#totalBytes
  }

  add(item: Item): void {
    this.#totalBytes += item.sizeBytes
    if (item.sizeBytes < minItemBytes) return
    this.#items.add(item)
    this.#sizeBytes += item.sizeBytes
    this.#schedule()
  }

  delete(item: Item): void {
    this.#totalBytes -= item.sizeBytes
    this.#unlist(item)
  }

  #unlist(item: Item): void {
    if (this.#items.delete(item)) this.#sizeBytes -= item.sizeBytes
  }

  clear(): void {
    this.#items.clear()
    this.#sizeBytes = 0
    this.#totalBytes = 0
  }

  #schedule(): void {
    if (this.#isScheduled || this.#sizeBytes <= this.#maxBytes) return
    this.#isScheduled = true
    setImmediate(() => this.#compressOldest())
  }

  #compressOldest(): void {
    this.#isScheduled = false
    const targetBytes = Math.max(this.#maxBytes, this.#sizeBytes - bytesPerTurn)
    for (const item of this.#items) {
      if (this.#sizeBytes <= targetBytes) break
      this.#unlist(item)
      const entry = this.#store.compress?.(item.key, item.revision)
      if (entry) item.readFrom(entry)
    }
    this.#schedule()
  }
}
