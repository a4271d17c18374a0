import { minCompressedBytes, type Store } from '../../../mesh/store/store.ts'
import type { Item } from './item.ts'

/** Compressing this much takes about 2 ms. */
const bytesPerTurn = 512 * 1024

export interface NamespaceSize {
  /** Empty for the cluster-scoped objects. */
  namespace: string
  bytes: number
}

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
  readonly #namespaceBytes = new Map<string, number>()
  #isScheduled = false

  constructor(store: Pick<Store, 'compress'>, maxBytes: number) {
    this.#store = store
    this.#maxBytes = maxBytes
  }

  /** The uncompressed size of all objects, including those that are compressed now. */
  get totalBytes(): number {
    return this.#totalBytes
  }

  /** The sizes by namespace, with '' for the cluster-scoped objects. */
  get namespaceBytes(): ReadonlyMap<string, number> {
    return this.#namespaceBytes
  }

  largestNamespace(): NamespaceSize {
    let largest = { namespace: '', bytes: 0 }
    for (const [namespace, bytes] of this.#namespaceBytes) if (bytes > largest.bytes) largest = { namespace, bytes }
    return largest
  }

  add(item: Item): void {
    this.#count(item.namespace, item.sizeBytes)
    if (item.sizeBytes < minCompressedBytes) return
    this.#items.add(item)
    this.#sizeBytes += item.sizeBytes
    this.#schedule()
  }

  delete(item: Item): void {
    this.#count(item.namespace, -item.sizeBytes)
    this.#unlist(item)
  }

  #count(namespace: string, growthBytes: number): void {
    this.#totalBytes += growthBytes
    const bytes = (this.#namespaceBytes.get(namespace) ?? 0) + growthBytes
    if (bytes === 0) this.#namespaceBytes.delete(namespace)
    else this.#namespaceBytes.set(namespace, bytes)
  }

  #unlist(item: Item): void {
    if (this.#items.delete(item)) this.#sizeBytes -= item.sizeBytes
  }

  clear(): void {
    this.#items.clear()
    this.#sizeBytes = 0
    this.#totalBytes = 0
    this.#namespaceBytes.clear()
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
