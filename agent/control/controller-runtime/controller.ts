import type { Informer, ObjectKey, WorkQueue } from '../../../api/client/informer.ts'
import { createWorkQueue } from '../../../api/client/work-queue.ts'
import { ApiError } from '../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../api/object/object.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import { splitKey } from '../object/meta.ts'
import type { ControlContext, Runnable } from './context.ts'
import { Expectations } from './expectations.ts'
import { queueObserver } from './queue-metrics.ts'
import { Writer } from './writer.ts'

/** Maps the events of a resource to work keys. */
export interface Watch {
  ref: ResourceRef
  /** See `InformerHandler`. */
  metadataOnly?: boolean
  added(object: KubernetesObject): ObjectKey[]
  updated(previous: KubernetesObject, object: KubernetesObject): ObjectKey[]
  deleted(object: KubernetesObject): ObjectKey[]
}

/** What one controller is made of. */
export interface ControllerDefinition {
  /** Upstream's name, e.g. `replicaset-controller`: the source of its events. */
  name: string
  /** Upstream's service account, when it is not the name. */
  account?: string
  watches: Watch[]
  /** Keys reconciled once at the start, even without an event. */
  initial?: ObjectKey[]
  /** Keys worked on at the same time. Default 5. */
  concurrency?: number
  /**
   * Not called before the key's earlier writes are observed. Until its first await, the watched informers show one
   * revision. Resolves to the milliseconds after which to requeue the key.
   */
  reconcile(key: ObjectKey, writer: Writer): Promise<number | undefined>
}

/** A watch that maps every event by the same function; an update yields the keys of the old and the new object. */
export function watch<T extends KubernetesObject>(ref: ResourceRef<T>, keysOf: (object: T) => ObjectKey[]): Watch {
  const of = keysOf as (object: KubernetesObject) => ObjectKey[]
  return {
    ref,
    added: of,
    updated: (previous, object) => [...new Set([...of(previous), ...of(object)])],
    deleted: of,
  }
}

/** Like `watch`, for a function that reads only `metadata` without its managed fields. */
export function watchMetadata(ref: ResourceRef, keysOf: (object: KubernetesObject) => ObjectKey[]): Watch {
  return { ...watch(ref, keysOf), metadataOnly: true }
}

/** Declares a resource that is only read; its events queue no work. */
export function reads<T extends KubernetesObject>(ref: ResourceRef<T>): Watch {
  return watchMetadata(ref, () => [])
}

/** Keys that wait for their own writes are looked at again this often. */
const unseenDelayMs = 10
/** The limit of remembered causes; further writes carry no cause. */
const maxCauses = 10_000

/**
 * Informers -> keys -> queue -> reconcile: the runner of every controller. After a write conflict the key is retried,
 * once the informer shows the other write.
 */
export class Controller implements Runnable {
  readonly #context: ControlContext
  readonly #definition: ControllerDefinition
  readonly #expectations = new Expectations()
  readonly #causes = new Map<ObjectKey, string>()
  /** Keys with a write whose outcome is not known. */
  readonly #doubtful = new Set<ObjectKey>()
  #informers: Informer<KubernetesObject>[] = []
  #awaitedEvent: { promise: Promise<void>; resolve(): void } | undefined
  #queue: WorkQueue | undefined
  #isStopped = false

  constructor(context: ControlContext, definition: ControllerDefinition) {
    this.#definition = definition
    const { name, account = name } = definition
    const client = context.client.as(`system:serviceaccount:kube-system:${account}`)
    this.#context = { ...context, client, log: context.log.child(name) }
  }

  get name(): string {
    return this.#definition.name
  }

  async start(): Promise<void> {
    const { informers, log, random } = this.#context
    const { watches, initial = [], concurrency = 5 } = this.#definition
    this.#informers = watches.map(({ ref }) => informers.of(ref))
    await Promise.all(this.#informers.map((informer) => informer.synced()))
    if (this.#isStopped) return
    const options = { log, concurrency, random, maxDelayMs: 30_000, observer: queueObserver(this.name) }
    this.#queue = createWorkQueue({ work: (key) => this.#work(key), ...options })
    for (const { ref, metadataOnly, added, updated, deleted } of watches) {
      const informer = informers.of(ref)
      // A handler that is added late receives the existing objects.
      informer.addHandler({
        metadataOnly,
        added: (object) => this.#enqueue(added(object), object),
        updated: (previous, object) => this.#enqueue(updated(previous, object), object),
        deleted: (object) => this.#enqueue(deleted(object), object),
      })
    }
    for (const key of initial) this.#queue.add(key)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#queue?.stop()
  }

  #enqueue(keys: ObjectKey[], object: KubernetesObject): void {
    this.#awaitedEvent?.resolve()
    for (const key of keys) {
      const revision = object.metadata?.resourceVersion
      if (revision !== undefined && (this.#causes.has(key) || this.#causes.size < maxCauses)) {
        this.#causes.set(key, revision)
      }
      this.#queue?.add(key)
    }
  }

  async #work(key: ObjectKey): Promise<void> {
    const { client, informers, events, clock } = this.#context
    const { name, reconcile } = this.#definition
    await this.#settle(key)
    while (this.#isBehind()) {
      await this.#nextEvent()
      if (this.#isStopped) return
    }
    if (!this.#expectations.areMet(key, clock.monotonicMs())) {
      this.#queue?.addAfter(key, unseenDelayMs)
      return
    }
    const cause = this.#causes.get(key)
    this.#causes.delete(key)
    const writer = new Writer({
      client,
      informers,
      events,
      clock,
      expectations: this.#expectations,
      component: name,
      work: key,
      cause,
    })
    try {
      const afterMs = await reconcile(key, writer)
      if (afterMs !== undefined) this.#queue?.addAfter(key, Math.max(1, afterMs))
    } catch (error) {
      if (cause !== undefined && !this.#causes.has(key)) this.#causes.set(key, cause)
      if (this.#isStopped) return
      if (error instanceof ApiError && error.code >= 500) this.#doubtful.add(key)
      throw error
    }
  }

  /** One transaction can change objects of several kinds, as the merge of a branch does. No controller may act on a part of it. */
  #isBehind(): boolean {
    return this.#informers.some((informer) => informer.isBehind)
  }

  /** Also resolves after a delay, because an informer can catch up by a list that changes nothing. */
  #nextEvent(): Promise<void> {
    if (this.#awaitedEvent) return this.#awaitedEvent.promise
    const { promise, resolve } = Promise.withResolvers<void>()
    const end = () => {
      clearTimeout(timer)
      this.#awaitedEvent = undefined
      resolve()
    }
    const timer = setTimeout(end, unseenDelayMs)
    this.#awaitedEvent = { promise, resolve: end }
    return promise
  }

  /**
   * After a write with an unknown outcome, waits until the informers show the latest state. Otherwise the key would be
   * reconciled as if nothing had been written, and its pods would be created twice.
   */
  async #settle(key: ObjectKey): Promise<void> {
    const { client, informers, clock } = this.#context
    if (!this.#doubtful.has(key)) return
    const { namespace } = splitKey(key)
    for (const { ref } of this.#definition.watches) {
      const { items } = await client
        .resource(ref, (ref.namespaced && namespace) || undefined)
        .list({ metadataOnly: true })
      for (const object of items) this.#expectations.written(key, informers.of(ref), object, clock.monotonicMs())
    }
    this.#doubtful.delete(key)
  }
}
