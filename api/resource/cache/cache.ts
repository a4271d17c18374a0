import type { Logger } from '../../../mesh/logger/logger.ts'
import { PrefixMirror } from '../../../mesh/store/prefix-mirror.ts'
import {
  type Listing,
  minCompressedBytes,
  type Precondition,
  plainLoadBytes,
  type Revision,
  type Store,
  type StoreEvent,
} from '../../../mesh/store/store.ts'
import { memoryBudget } from '../../../mesh/thread/memory-budget.ts'
import { isBranchRevision } from '../../object/branch-revision.ts'
import { expired, tooLargeRevision, unavailable } from '../../object/status.ts'
import { CompactionWindow } from './compaction-window.ts'
import { DerivedLeases } from './derived-leases.ts'
import { EventRing, RingBudget, type RingLimits } from './event-ring.ts'
import { Item } from './item.ts'
import { parseKey, registryPrefix, resourcePrefix } from './key.ts'
import { PlainItems } from './plain-items.ts'
import { SortedKeys } from './sorted-keys.ts'
import { type IndexedValues, ValueIndex } from './value-index.ts'

const defaultLimits: RingLimits = { maxEvents: 8192, maxBytes: memoryBudget.shares.watchEvents }
/** The store keeps about as much of the newest events, which share these bytes. */
const defaultPlainBytes = 6 * 2 ** 20
const namespacesPrefix = resourcePrefix({ group: '', resource: 'namespaces' })
/** How long a read waits for a revision that is not applied here yet. */
const revisionWaitMs = 3000

/** All objects of one resource at the newest revision seen, and its newest events. */
export class ResourceCache {
  readonly ring: EventRing
  /** The revision of the newest list that was served. */
  listedAt: Revision = 0
  #items = new Map<string, Item>()
  #keys = new SortedKeys()
  #listeners = new Set<() => void>()
  #indexes = new Map<IndexedValues, ValueIndex>()
  #owner: Cache

  constructor(
    owner: Cache,
    readonly prefix: string,
    completeAfter: Revision,
    budget: RingBudget,
  ) {
    this.#owner = owner
    this.ring = new EventRing(completeAfter, budget)
  }

  /** The revision this cache shows. */
  get revision(): Revision {
    return this.#owner.revision
  }

  get isClosed(): boolean {
    return this.#owner.isClosed
  }

  /** Another resource of the same state. */
  beside(group: string, resource: string): ResourceCache {
    return this.#owner.of(resourcePrefix({ group, resource }))
  }

  /** Clients see nothing of what happened up to this revision. */
  get oldest(): Revision {
    return Math.max(this.ring.completeAfter, this.#owner.compactionWindow)
  }

  get size(): number {
    return this.#items.size
  }

  get(key: string): Item | undefined {
    return this.#items.get(key)
  }

  /** In byte order of keys, as the store lists. */
  list(namespace = '', from?: string): Item[] {
    const prefix = namespace === '' ? this.prefix : `${this.prefix}${namespace}/`
    return this.#keys.range(prefix, from).map((key) => this.#items.get(key)!)
  }

  values(): MapIterator<Item> {
    return this.#items.values()
  }

  /** Made when it is first asked for; the same function gives the same index. */
  index(valuesOf: IndexedValues): Pick<ValueIndex, 'has'> {
    let index = this.#indexes.get(valuesOf)
    if (!index) {
      index = new ValueIndex(valuesOf, this.values())
      this.#indexes.set(valuesOf, index)
    }
    return index
  }

  /** Calls back after each batch of changes and each new revision; returns how to stop it. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  notify(): void {
    for (const listener of this.#listeners) listener()
  }

  apply(event: StoreEvent, namespace: string, name: string): void {
    const { key, revision } = event
    const previous = this.#items.get(key)
    if (previous) this.#owner.plainItems.delete(previous)
    if (event.value === null) {
      if (!previous) return
      this.#items.delete(key)
      this.#keys.delete(key)
      for (const index of this.#indexes.values()) index.delete(key)
      this.ring.push({ type: 'DELETED', revision, item: previous.at(revision), previous })
      return
    }
    const item = new Item(key, namespace, name, event.value, revision)
    this.#items.set(key, item)
    this.#owner.plainItems.add(item)
    for (const index of this.#indexes.values()) index.set(item)
    if (!previous) this.#keys.add(key)
    this.ring.pushWrite(item, previous)
  }

  /** Takes in an event that led to what is listed already, so that watches may begin before it. */
  remember(event: StoreEvent, namespace: string, name: string): void {
    const { key, revision, value } = event
    const itemOf = (bytes: Uint8Array, at: Revision) => new Item(key, namespace, name, bytes, at)
    const previous = event.previous === null ? undefined : itemOf(event.previous, event.previousRevision)
    if (value !== null) {
      this.ring.pushWrite(itemOf(value, revision), previous)
    } else if (previous) {
      this.ring.push({ type: 'DELETED', revision, item: previous.at(revision), previous })
    }
  }

  /** Nobody is served from here any more: the objects stay, as they do in the store. */
  forget(): void {
    this.ring.reset(this.revision)
    this.#indexes.clear()
  }

  /** Replaces everything with a fresh listing; running watches end with Expired. */
  reset(items: Item[], revision: Revision): void {
    this.#items = new Map(items.map((item) => [item.key, item]))
    this.#keys = new SortedKeys()
    for (const item of items) {
      this.#keys.add(item.key)
      this.#owner.plainItems.add(item)
    }
    this.#indexes.clear()
    this.ring.reset(revision)
  }
}

/**
 * The state of all resources as bytes, fed by one store watch. Requests over HTTP and in-process clients read the
 * same items and the same rings.
 */
export class Cache {
  readonly plainItems: PlainItems
  #store: Store
  #log: Logger
  #budget: RingBudget
  #resources = new Map<string, ResourceCache>()
  #revision: Revision = 0
  #compactionWindow = new CompactionWindow()
  #newestMs = 0
  #waiters = new Set<{ revision: Revision; resolve: () => void }>()
  #follower: PrefixMirror | undefined
  #loadedAt: Revision = 0
  #closed = false
  #leases = new DerivedLeases()

  constructor(store: Store, log: Logger, limits: RingLimits = defaultLimits, maxPlainBytes = defaultPlainBytes) {
    this.#store = store
    this.#log = log
    this.#budget = new RingBudget(limits)
    this.plainItems = new PlainItems(store, maxPlainBytes)
  }

  get revision(): Revision {
    return this.#revision
  }

  get leases(): DerivedLeases {
    return this.#leases
  }

  /** The preconditions under which an item of the newest state is unchanged. */
  preconditionsOf({ key, revision }: Item): Precondition[] {
    return this.#leases.preconditionsOf(key) ?? [{ key, revision }]
  }

  /** Cluster time of the newest event. A running cluster has one at least every 330 s. */
  get newestMs(): number {
    return this.#newestMs
  }

  /** What happened up to this revision is too long ago to be shown to clients. */
  get compactionWindow(): Revision {
    return this.#compactionWindow.revision
  }

  /** Loads everything and follows from there; resolves once loaded. */
  async start(): Promise<void> {
    this.#follower = await PrefixMirror.start({
      store: this.#store,
      prefix: registryPrefix,
      load: () => this.#load(),
      apply: (events, revision) => this.#apply(events, revision),
      failed: ({ message }) => this.#log.warn('reloading the cache from the store', { error: message }),
      closed: () => {
        // A branch's store closes with every opening, and another API takes over.
        if (!isBranchRevision(this.#revision))
          this.#log.warn('the store is closed: the API serves cached data and rejects writes')
      },
    })
  }

  async stop(): Promise<void> {
    this.#closed = true
    this.plainItems.clear()
    for (const cache of this.#resources.values()) cache.notify()
    await this.#follower?.stop()
  }

  get isClosed(): boolean {
    return this.#closed
  }

  of(prefix: string): ResourceCache {
    let cache = this.#resources.get(prefix)
    if (!cache) {
      cache = new ResourceCache(this, prefix, this.#loadedAt, this.#budget)
      this.#resources.set(prefix, cache)
    }
    return cache
  }

  /** Waits until the cache shows everything committed before the call (ReadIndex), and says which revision that is. */
  async barrier(): Promise<Revision> {
    const revision = await this.#store.barrier()
    await this.waitFor(revision)
    return revision
  }

  /** Whether the revision is from a site's branch while this cache follows main, which will never reach it. */
  isForeign(revision: Revision): boolean {
    return isBranchRevision(revision) && !isBranchRevision(this.#revision)
  }

  /** Resolves once the cache shows `revision`; Timeout with cause ResourceVersionTooLarge after three seconds. */
  async waitFor(revision: Revision): Promise<void> {
    if (this.#revision >= revision) return
    if (this.isForeign(revision)) throw expired(`resource version ${revision} is from a site's branch: list again`)
    const { promise, resolve } = Promise.withResolvers<void>()
    const waiter = { revision, resolve }
    this.#waiters.add(waiter)
    const timer = setTimeout(resolve, revisionWaitMs)
    await promise
    clearTimeout(timer)
    this.#waiters.delete(waiter)
    if (this.#closed) throw unavailable('the API server is stopping')
    if (this.#revision < revision) throw tooLargeRevision(revision, this.#revision)
  }

  async #load(): Promise<Revision> {
    const listing = await this.#store.list(registryPrefix)
    const byPrefix = new Map<string, Item[]>()
    for (const prefix of this.#resources.keys()) byPrefix.set(prefix, [])
    this.#leases = new DerivedLeases(listing.entries)
    let sizeBytes = 0
    for (const entry of listing.entries) {
      const { key } = entry
      const { value, revision } = this.#leases.served(entry)
      const parsed = parseKey(key)
      if (!parsed) continue
      let items = byPrefix.get(parsed.prefix)
      if (!items) {
        items = []
        byPrefix.set(parsed.prefix, items)
      }
      const item = new Item(key, parsed.namespace, parsed.name, value, revision)
      items.push(item)
      sizeBytes += value.length
      const isCompressed = sizeBytes > plainLoadBytes && value.length >= minCompressedBytes
      const compressed = isCompressed && this.#store.compress?.(key, revision)
      if (compressed) item.readFrom(compressed)
    }
    this.#loadedAt = listing.revision
    this.plainItems.clear()
    for (const [prefix, items] of byPrefix) this.of(prefix).reset(items, listing.revision)
    await this.#remember(listing)
    this.#advance(listing.revision)
    for (const cache of this.#resources.values()) cache.notify()
    return listing.revision
  }

  /** The store's newest events, those of before a restart too: watches from outside go on where they were. */
  async #remember({ entries, revision: loadedAt }: Listing): Promise<void> {
    const { watchable } = this.#store
    this.#compactionWindow.raise(Math.min(watchable, loadedAt))
    if (watchable >= loadedAt) return
    this.#loadedAt = watchable
    for (const { ring } of this.#resources.values()) ring.completeAfter = watchable
    const past: StoreEvent[] = []
    for await (const { events, revision } of this.#store.watch(registryPrefix, watchable)) {
      for (const event of events) if (event.revision <= loadedAt) past.push(event)
      if (revision >= loadedAt) break
    }
    for (const event of DerivedLeases.before(entries, past).apply(past)) {
      this.#note(event)
      const parsed = parseKey(event.key)
      if (parsed) this.of(parsed.prefix).remember(event, parsed.namespace, parsed.name)
    }
  }

  #apply(events: StoreEvent[], revision: Revision): void {
    const touched = new Set<ResourceCache>()
    for (const event of this.#leases.apply(events)) {
      const parsed = parseKey(event.key)
      if (!parsed) continue
      const cache = this.of(parsed.prefix)
      cache.apply(event, parsed.namespace, parsed.name)
      touched.add(cache)
    }
    const last = events.at(-1)
    const before = this.compactionWindow
    if (last) this.#note(last)
    this.#advance(revision)
    for (const cache of touched) cache.notify()
    if (this.compactionWindow !== before) this.#forgetOld()
  }

  #note({ revision, timeMs }: StoreEvent): void {
    this.#compactionWindow.note(revision, timeMs)
    this.#newestMs = timeMs
  }

  #forgetOld(): void {
    // Quiet watches have yet to read those of namespaces (`SameNamespace`).
    if (this.of(namespacesPrefix).ring.countOld(this.compactionWindow) > 0) {
      for (const cache of this.#resources.values()) cache.notify()
    }
    for (const { ring } of this.#resources.values()) ring.forgetUntil(this.compactionWindow)
  }

  #advance(revision: Revision): void {
    this.#revision = Math.max(this.#revision, revision)
    for (const waiter of this.#waiters) if (waiter.revision <= this.#revision) waiter.resolve()
  }
}
