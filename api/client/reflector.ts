import { equalJitter, nextBackoffMs, withJitter } from '../../mesh/clock/backoff.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { isReason } from '../object/api-error.ts'
import type { KubernetesObject } from '../object/object.ts'
import type { ResourceRef } from '../object/resource-ref.ts'
import type { Client } from './client.ts'
import type { Informer, InformerHandler, ObjectKey } from './informer.ts'
import { briefOf, type LazyObject, lazyOf } from './lazy-object.ts'

interface InformerOptions {
  namespace?: string
  labelSelector?: string
  fieldSelector?: string
  /**
   * For objects that are large or numerous, and rarely read. They are held as the API's bytes, and parsed only for a
   * read, and for an index or a handler without `metadataOnly`.
   */
  isFrugal?: boolean
  /** With `isFrugal`: an object that `get` has returned stays parsed, and keeps its identity, until it changes. */
  keepsRead?: boolean
  /** Awaited before each retry while the resource is not served. */
  untilDefined?(): Promise<void>
  log: Logger
  /** [0, 1), for the back-off's jitter. */
  random?: () => number
}

const firstDelayMs = 100
const maxDelayMs = 30_000
/** A custom resource can be defined again at any time. */
const maxUnservedDelayMs = 1000

/** Lists, then watches, for ever: again from the last revision when a watch ends, from a new list when that expired. */
export function createInformer<T extends KubernetesObject>(
  client: Client,
  ref: ResourceRef<T>,
  options: InformerOptions,
): Informer<T> {
  const informer = new ReflectedInformer<T>(client, ref, options)
  informer.start()
  return informer
}

export function keyOf(object: KubernetesObject): ObjectKey {
  const { namespace, name = '' } = object.metadata ?? {}
  return namespace ? `${namespace}/${name}` : name
}

class ReflectedInformer<T extends KubernetesObject> implements Informer<T> {
  #client: Client
  #ref: ResourceRef<T>
  #options: InformerOptions
  #objects = new Map<ObjectKey, LazyObject<T>>()
  /** Built by the first list of a namespace. */
  #namespaces: ValueIndex<ObjectKey> | undefined
  #indexes = new Map<string, ValueIndex<LazyObject<T>>>()
  #handlers: InformerHandler<T>[] = []
  #synced = Promise.withResolvers<void>()
  #isSynced = false
  #stop = new AbortController()
  #wakeSleep: (() => void) | undefined
  #resourceVersion = ''
  #hasBacklog: (() => boolean) | undefined

  constructor(client: Client, ref: ResourceRef<T>, options: InformerOptions) {
    this.#client = client
    this.#ref = ref
    this.#options = options
    // Nobody has to wait for it; a stop before the first list rejects it.
    this.#synced.promise.catch(() => {})
  }

  start(): void {
    void this.#run()
  }

  get resourceVersion(): string {
    return this.#resourceVersion
  }

  get isBehind(): boolean {
    return !this.#stop.signal.aborted && this.#hasBacklog?.() === true
  }

  get(key: ObjectKey): T | undefined {
    const object = this.#objects.get(key)?.object
    if (object && this.#options.keepsRead) this.#objects.set(key, { object })
    return object
  }

  list(namespace?: string): T[] {
    if (namespace === undefined || namespace === '') return Array.from(this.#objects.values(), ({ object }) => object)
    if (!this.#namespaces) {
      this.#namespaces = new ValueIndex((key) => key.split('/').slice(0, -1))
      for (const key of this.#objects.keys()) this.#namespaces.add(key, key)
    }
    return this.#namespaces.keys(namespace).map((key) => this.get(key)!)
  }

  byIndex(index: string, value: string): T[] {
    const known = this.#indexes.get(index)
    if (!known) throw new Error(`there is no index ${index} on the informer of ${this.#ref.resource}`)
    return known.keys(value).map((key) => this.get(key)!)
  }

  addIndex(index: string, valuesOf: (object: T) => string[], { metadataOnly = false } = {}): void {
    const made = new ValueIndex<LazyObject<T>>((lazy) => valuesOf(metadataOnly ? (briefOf(lazy) as T) : lazy.object))
    for (const [key, lazy] of this.#objects) made.add(key, lazy)
    this.#indexes.set(index, made)
  }

  addHandler(handler: InformerHandler<T>): void {
    this.#handlers.push(handler)
    for (const lazy of this.#objects.values()) {
      this.#call(() => handler.added?.(handler.metadataOnly ? (briefOf(lazy) as T) : lazy.object))
    }
  }

  synced(): Promise<void> {
    return this.#synced.promise
  }

  stop(): void {
    this.#stop.abort()
    this.#wakeSleep?.()
    if (!this.#isSynced) this.#synced.reject(new Error(`the informer of ${this.#ref.resource} was stopped`))
  }

  async #run(): Promise<void> {
    let delayMs = 0
    while (!this.#stop.signal.aborted) {
      let isServed = true
      try {
        if (this.#resourceVersion === '') await this.#relist()
        delayMs = 0
        await this.#follow()
      } catch (error) {
        if (this.#stop.signal.aborted) return
        isServed = !isReason(error, 'NotFound')
        const isExpired = isReason(error, 'Expired') || isReason(error, 'Gone')
        const fields = { resource: this.#ref.resource, error: String(error) }
        if (isExpired) this.#options.log.debug('watch expired, listing again', fields)
        else if (!isServed) this.#options.log.debug('the resource is not served at the moment; retrying', fields)
        else this.#options.log.warn('list or watch failed, trying again', fields)
        if (!isExpired) this.#hasBacklog = undefined
        if (isExpired || !isServed) this.#resourceVersion = ''
      }
      if (!isServed) await this.#options.untilDefined?.()
      delayMs = nextBackoffMs({ firstMs: firstDelayMs, maxMs: isServed ? maxDelayMs : maxUnservedDelayMs }, delayMs)
      await this.#sleep(withJitter(delayMs, equalJitter, (this.#options.random ?? Math.random)()))
    }
  }

  async #relist(): Promise<void> {
    const { namespace, labelSelector, fieldSelector, isFrugal: metadataOnly } = this.#options
    // '0': whatever this node has. A site without quorum must still find its pods.
    const query = { labelSelector, fieldSelector, metadataOnly, resourceVersion: '0' }
    const { items, metadata } = await this.#client.resource(this.#ref, namespace).list(query)
    if (this.#stop.signal.aborted) return
    const gone = new Set(this.#objects.keys())
    for (const object of items) {
      gone.delete(keyOf(object))
      this.#put(object)
    }
    for (const key of gone) this.#remove(key)
    this.#resourceVersion = metadata.resourceVersion
    if (!this.#isSynced) {
      this.#isSynced = true
      this.#synced.resolve()
    }
  }

  async #follow(): Promise<void> {
    const { namespace, labelSelector, fieldSelector, isFrugal: metadataOnly } = this.#options
    const { signal } = this.#stop
    const resource = this.#client.resource(this.#ref, namespace)
    const resourceVersion = this.#resourceVersion
    const opened = (hasBacklog: () => boolean) => {
      this.#hasBacklog = hasBacklog
    }
    const query = { labelSelector, fieldSelector, metadataOnly, resourceVersion, signal, opened }
    for await (const event of resource.watch(query)) {
      if (signal.aborted) return
      if (event.type === 'BOOKMARK') {
        this.#resourceVersion = event.resourceVersion
        continue
      }
      if (event.type === 'DELETED') this.#remove(keyOf(event.object), event.object)
      else this.#put(event.object)
      this.#resourceVersion = event.object.metadata?.resourceVersion ?? this.#resourceVersion
    }
  }

  #put(received: T): void {
    const key = keyOf(received)
    const previous = this.#objects.get(key)
    const before = previous && (briefOf(previous) as T)
    if (before && before.metadata?.resourceVersion === received.metadata?.resourceVersion) return
    // Another object of the same name: the old one's deletion was missed.
    if (before && before.metadata?.uid !== received.metadata?.uid) {
      this.#remove(key)
      this.#put(received)
      return
    }
    const current = lazyOf(received)
    this.#objects.set(key, current)
    for (const index of this.#indexes.values()) {
      if (previous) index.delete(key, previous)
      index.add(key, current)
    }
    if (!previous) this.#namespaces?.add(key, key)
    for (const handler of this.#handlers) {
      this.#call(() => {
        if (!previous) handler.added?.(handler.metadataOnly ? received : current.object)
        else if (handler.metadataOnly) handler.updated?.(before!, received)
        else handler.updated?.(previous.object, current.object)
      })
    }
  }

  #remove(key: ObjectKey, received?: T): void {
    const previous = this.#objects.get(key)
    if (!previous) return
    this.#objects.delete(key)
    this.#namespaces?.delete(key, key)
    for (const index of this.#indexes.values()) index.delete(key, previous)
    const last = received ? lazyOf(received) : previous
    const brief = received ?? (briefOf(previous) as T)
    for (const handler of this.#handlers)
      this.#call(() => handler.deleted?.(handler.metadataOnly ? brief : last.object))
  }

  #call(handler: () => void): void {
    try {
      handler()
    } catch (error) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
      this.#options.log.error('an informer handler threw', { resource: this.#ref.resource, error: text })
    }
  }

  async #sleep(ms: number): Promise<void> {
    if (this.#stop.signal.aborted) return
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#wakeSleep = resolve
    const timer = setTimeout(resolve, ms)
    await promise
    clearTimeout(timer)
  }
}

/** Which keys have which value. */
class ValueIndex<T> {
  #keys = new Map<string, Set<ObjectKey>>()
  #valuesOf: (object: T) => string[]

  constructor(valuesOf: (object: T) => string[]) {
    this.#valuesOf = valuesOf
  }

  keys(value: string): ObjectKey[] {
    return [...(this.#keys.get(value) ?? [])]
  }

  add(key: ObjectKey, object: T): void {
    for (const value of this.#valuesOf(object)) {
      const keys = this.#keys.get(value)
      if (keys) keys.add(key)
      else this.#keys.set(value, new Set([key]))
    }
  }

  delete(key: ObjectKey, object: T): void {
    for (const value of this.#valuesOf(object)) {
      const keys = this.#keys.get(value)
      keys?.delete(key)
      if (keys?.size === 0) this.#keys.delete(value)
    }
  }
}
