import type { Clock } from '../../mesh/clock/clock.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { type Committed, type Revision, type Store, StoreError, type TransactionClass } from '../../mesh/store/store.ts'
import type { EdgeConfigMaps } from '../object/edge-node.ts'
import type { ResourceRef } from '../object/resource-ref.ts'
import { shortened } from '../object/short-text.ts'
import { notFound } from '../object/status.ts'
import type { Admission } from './admission.ts'
import { Cache, type ResourceCache } from './cache/cache.ts'
import type { Item } from './cache/item.ts'
import { objectKey, resourcePrefix } from './cache/key.ts'
import { type CallWebhook, WebhookCallError } from './call-webhook.ts'
import { upToDate } from './conversion.ts'
import type { ClusterView, ResourceDefinition, TransactionDraft, WriteContext } from './definition.ts'
import { Definitions, type ServedResource } from './definitions.ts'

interface RegistryOptions {
  store: Store
  resources: readonly ServedResource[]
  admission: Admission
  clock: Clock
  log: Logger
  /** Names this peer in the history's authors. */
  peer: string
  edgeConfigMaps?: EdgeConfigMaps
}

/** What a write adds to the stored objects. */
export interface WriteGrowth {
  namespace: string
  resource: string
  bytes: number
  isUpdate?: boolean
  isStatus?: boolean
}

/** What all verbs share: the cache, the definitions, and the way to commit. */
export class Registry {
  readonly cache: Cache
  readonly store: Store
  readonly edgeConfigMaps?: EdgeConfigMaps
  readonly clock: Clock
  readonly log: Logger
  readonly admission: Admission
  readonly peer: string
  /** How webhooks are reached from here; set by who has the ways. */
  callWebhook: CallWebhook = async () => {
    throw new WebhookCallError('this process cannot call webhooks')
  }
  /** Called before an object is written, with the change of its stored size. It refuses the write by throwing. */
  admitGrowth: ((context: WriteContext, growth: WriteGrowth) => void) | undefined
  /** Called after each commit, before the response is sent. */
  onCommitted: ((committed: Committed, context: WriteContext) => void) | undefined
  #definitions = new Definitions()
  #view: ClusterView | undefined
  #caches = new WeakMap<ResourceDefinition, ResourceCache>()
  /** Unique for this process: counters begin again after a restart, ids must not. */
  #origin: string
  #counter = 0
  #written: Revision = 0

  constructor(options: RegistryOptions) {
    this.store = options.store
    this.clock = options.clock
    this.log = options.log
    this.admission = options.admission
    this.edgeConfigMaps = options.edgeConfigMaps
    this.peer = options.peer
    this.cache = new Cache(options.store, options.log)
    this.#origin = `${options.peer}/${crypto.randomUUID()}`
    for (const resource of options.resources) this.define(resource)
  }

  async start(): Promise<void> {
    await this.cache.start()
  }

  async stop(): Promise<void> {
    await this.cache.stop()
  }

  /** Serves this resource from now on, in place of one of the same group, version and name. */
  define(resource: ServedResource): void {
    this.#end(this.#definitions.put(resource))
  }

  /** Its objects stay in the store. */
  remove(group: string, version: string, resource: string): void {
    this.#end(this.#definitions.delete(group, version, resource))
  }

  /** All that is served now, in order of preference. */
  get resources(): readonly ServedResource[] {
    return this.#definitions.all
  }

  /** Whether this very definition is served, and not another in its place. */
  serves(definition: ResourceDefinition): boolean {
    return this.#definitions.has(definition)
  }

  resource(group: string, version: string, resource: string): ServedResource | undefined {
    return this.#definitions.find(group, version, resource)
  }

  /** The resource if its objects are stored. */
  find(group: string, version: string, resource: string): ResourceDefinition | undefined {
    const found = this.resource(group, version, resource)
    return found?.storage && found
  }

  /** Throws NotFound for a resource that is not served, or not stored. */
  definitionOf(ref: ResourceRef): ResourceDefinition {
    const definition = this.find(ref.group, ref.version, ref.resource)
    if (!definition) throw notFound(ref, ref.resource)
    return definition
  }

  /** Watches of the definition end; its events go when no other definition shows the same objects. */
  #end(definition: ServedResource | undefined): void {
    if (!definition?.storage) return
    const cache = this.cacheOf(definition)
    const isShown = this.resources.some((other) => other.storage && storedBelow(other) === cache.prefix)
    if (!isShown) cache.forget()
    cache.notify()
  }

  cacheOf(definition: ResourceDefinition): ResourceCache {
    let cache = this.#caches.get(definition)
    if (!cache) {
      cache = this.cache.of(storedBelow(definition))
      this.#caches.set(definition, cache)
    }
    return cache
  }

  keyOf(definition: ResourceDefinition, namespace: string, name: string): string {
    const { prefix } = this.cacheOf(definition)
    return namespace === '' ? prefix + name : `${prefix}${namespace}/${name}`
  }

  /** From the cache, as new as this node is. */
  peek(definition: ResourceDefinition, namespace: string, name: string): Item | undefined {
    const item = this.cacheOf(definition).get(this.keyOf(definition, namespace, name))
    return item && upToDate(item, definition)
  }

  /** Live: shows the newest state whenever it is asked. */
  view(): ClusterView {
    this.#view ??= this.#makeView()
    return this.#view
  }

  #makeView(): ClusterView {
    const { clock } = this
    // Several plugins look at each write: the key of a kind is not put together anew.
    const caches = new WeakMap<object, ResourceCache>()
    const cacheOf = (ref: Parameters<typeof resourcePrefix>[0]) => {
      let cache = caches.get(ref)
      if (!cache) {
        cache = this.cache.of(resourcePrefix(ref))
        caches.set(ref, cache)
      }
      return cache
    }
    return {
      get nowMs() {
        return clock.nowMs()
      },
      get: (ref, namespace, name) => {
        const item = cacheOf(ref).get(objectKey(ref, namespace, name))
        return item && { object: item.object, key: item.key, revision: item.revision }
      },
      list: (ref, namespace) =>
        cacheOf(ref)
          .list(namespace)
          .map((item) => item.object),
      index: (ref, valuesOf) => cacheOf(ref).index(valuesOf),
    }
  }

  /** Undefined when a precondition did not hold: look again. Throws StoreError for everything else. */
  async commit(
    draft: TransactionDraft & { class: TransactionClass; ttlMs?: number },
    context: WriteContext,
    message: string,
  ): Promise<Committed | undefined> {
    try {
      const committed = await this.store.commit({
        id: { origin: this.#origin, counter: ++this.#counter },
        class: draft.class,
        author: { user: context.user.name, peer: this.peer },
        requester: context.isTrusted ? undefined : context.user,
        // The names of RBAC objects may have any length.
        message: shortened(message) + (draft.class === 'durable' ? (context.trailers ?? '') : ''),
        cause: context.cause,
        term: context.term,
        preconditions: draft.preconditions,
        changes: draft.ttlMs === undefined ? draft.changes : draft.changes.map((c) => ({ ...c, ttlMs: draft.ttlMs })),
      })
      this.#written = Math.max(this.#written, committed.revision)
      this.onCommitted?.(committed, context)
      return committed
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== 'PreconditionFailed') throw error
      const { actual } = error.detail
      if (actual) this.#written = Math.max(this.#written, actual)
      // What is gone has no revision that could be waited for.
      else if (draft.settled) await this.refresh()
      return undefined
    }
  }

  /** Until the cache shows what this process wrote last, or lost to; if it does not in time, a precondition tells. */
  async catchUp(): Promise<void> {
    await this.cache.waitFor(this.#written).catch(() => {})
  }

  /** Brings the cache to everything committed before the call. */
  refresh(): Promise<Revision> {
    return this.cache.barrier()
  }
}

function storedBelow({ storage, resource }: ResourceDefinition): string {
  return resourcePrefix({ group: storage.group, resource })
}
