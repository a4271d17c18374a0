import type { ListOptions, ObjectList, WatchEvent, WatchOptions } from '../client/client.ts'
import { keyOf } from '../client/reflector.ts'
import { type ApiObject, valueAt } from '../object/object.ts'
import { expired } from '../object/status.ts'
import { parseLabelSelector } from '../resource/selection/label-selector.ts'
import { fieldRules, parseFieldSelector } from '../resource/selection/selector.ts'
import { SelectorRules } from '../resource/selection/selector-rules.ts'
import type { Changes } from './node-feed.ts'
import type { Entry } from './protocol.ts'

export interface ObjectChange {
  resource: string
  before?: ApiObject
  after?: ApiObject
}

/** A watch with more unread events ends with Expired at the next change. */
const maxUnreadEvents = 10_000

/** The objects that an edge node may see, at one revision. Its watches do not notice a change of peer. */
export class Replica {
  /** Zero until the first state has arrived from a peer or the disk. */
  revision = 0
  readonly #resources = new Map<string, Map<string, Entry>>()
  readonly #byDigest = new Map<string, Entry>()
  readonly #changedAt = new Map<string, number>()
  readonly #listeners = new Set<(changes: ObjectChange[]) => void>()
  /** Resolves with the first state. */
  readonly loaded = new Promise<void>((resolve) => this.listen(() => resolve()))

  get entries(): Entry[] {
    return [...this.#byDigest.values()]
  }

  /** Returns a function that unsubscribes. */
  listen(listener: (changes: ObjectChange[]) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  apply({ revision, entries, removed }: Changes): void {
    const changes = entries.map((entry) => this.#set(entry.resource, keyOf(entry.object), entry))
    for (const digest of removed) {
      const entry = this.#byDigest.get(digest)
      if (entry) changes.push(this.#set(entry.resource, keyOf(entry.object), undefined))
    }
    // After a restore, revisions may be lower than before.
    if (revision < this.revision) this.#changedAt.clear()
    this.revision = revision
    for (const { resource } of changes) this.#changedAt.set(resource, revision)
    for (const listener of this.#listeners) listener(changes)
  }

  get(resource: string, namespace: string, name: string): ApiObject | undefined {
    return this.#resources.get(resource)?.get(keyOf({ metadata: { namespace, name } }))?.object
  }

  /** Ignores `limit`, as a list from the watch cache may. */
  list(resource: string, options: ListOptions = {}): ObjectList<ApiObject> {
    const all = Array.from(this.#resources.get(resource)?.values() ?? [], ({ object }) => object)
    return { items: all.filter(selectorOf(options)), metadata: { resourceVersion: String(this.revision) } }
  }

  /** Keeps no history, because a new list costs no traffic: a watch that has missed a change ends with Expired. */
  async *watch(resource: string, options: WatchOptions): AsyncGenerator<WatchEvent<ApiObject>> {
    const { signal } = options
    const from = Number(options.resourceVersion ?? 0)
    if (from > 0 && from < (this.#changedAt.get(resource) ?? 0)) throw expired('the objects have changed: list again')
    const matches = selectorOf(options)
    const bookmark = () => ({ type: 'BOOKMARK', resourceVersion: String(this.revision) }) as const
    const initial = () => this.list(resource, options).items.map((object) => ({ type: 'ADDED', object }) as const)
    let unread: WatchEvent<ApiObject>[] = from > 0 ? [] : [...initial(), bookmark()]
    let hasOverflowed = false
    let arrival = Promise.withResolvers<void>()
    const wake = () => arrival.resolve()
    const unsubscribe = this.listen((changes) => {
      const events = changes.flatMap((change) => (change.resource === resource ? eventsOf(change, matches) : []))
      if (events.length === 0) return
      hasOverflowed ||= unread.length > maxUnreadEvents
      unread = hasOverflowed ? [] : [...unread, ...events, bookmark()]
      wake()
    })
    signal?.addEventListener('abort', wake)
    options.opened?.(() => unread.length > 0)
    try {
      while (!signal?.aborted) {
        if (hasOverflowed) throw expired('the watch was too slow: list again')
        const event = unread.shift()
        if (event) yield event
        else {
          arrival = Promise.withResolvers()
          await arrival.promise
        }
      }
    } finally {
      unsubscribe()
      signal?.removeEventListener('abort', wake)
    }
  }

  #set(resource: string, key: string, entry: Entry | undefined): ObjectChange {
    const objects = this.#resources.get(resource) ?? new Map<string, Entry>()
    this.#resources.set(resource, objects)
    const before = objects.get(key)
    if (before) this.#byDigest.delete(before.digest)
    if (entry) {
      objects.set(key, entry)
      this.#byDigest.set(entry.digest, entry)
    } else objects.delete(key)
    return { resource, before: before?.object, after: entry?.object }
  }
}

type Selector = (object: ApiObject) => boolean

function selectorOf({ namespace, labelSelector = '', fieldSelector = '' }: ListOptions): Selector {
  const labels = new SelectorRules(parseLabelSelector(labelSelector))
  const fields = fieldRules(parseFieldSelector(fieldSelector))
  return (object) =>
    (!namespace || object.metadata.namespace === namespace) &&
    labels.matches(object.metadata.labels ?? {}) &&
    fields.matchesBy((field) => String(valueAt(object, field.split('.')) ?? ''))
}

function eventsOf(change: ObjectChange, matches: Selector): WatchEvent<ApiObject>[] {
  const [before, after] = [change.before, change.after].map((object) =>
    object && matches(object) ? object : undefined,
  )
  if (after && before?.metadata.uid === after.metadata.uid) return [{ type: 'MODIFIED', object: after }]
  const events: WatchEvent<ApiObject>[] = []
  if (before) events.push({ type: 'DELETED', object: before })
  if (after) events.push({ type: 'ADDED', object: after })
  return events
}
