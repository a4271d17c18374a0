import type {
  Client,
  DeleteOptions,
  ListOptions,
  ObjectList,
  PatchOptions,
  ReadOptions,
  ResourceClient,
  StoredDependent,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from '../client/client.ts'
import { fieldManagerOf } from '../client/field-manager.ts'
import { BriefObject } from '../client/lazy-object.ts'
import { conformValue } from '../codec/body.ts'
import type { ApiObject, KubernetesObject } from '../object/object.ts'
import type { ResourceRef } from '../object/resource-ref.ts'
import { badRequest, notFound } from '../object/status.ts'
import type { UserInfo } from '../object/user.ts'
import type { Item } from '../resource/cache/item.ts'
import type { ComputedObjects } from '../resource/computed-objects.ts'
import { convert, isStoredForm, toStored } from '../resource/conversion.ts'
import type { ResourceDefinition, WriteContext } from '../resource/definition.ts'
import { storedDependents } from '../resource/read/dependents.ts'
import { getObject } from '../resource/read/get.ts'
import { listObjects, parseRevision } from '../resource/read/list.ts'
import { watchObjects } from '../resource/read/watch.ts'
import type { Registry } from '../resource/registry.ts'
import { scaleOf, withScale } from '../resource/scale.ts'
import { ItemFilter } from '../resource/selection/filter.ts'
import { toApiError } from '../resource/store-error.ts'
import { deleteObject } from '../resource/write/delete.ts'
import { type PatchDocument, patchObject } from '../resource/write/patch.ts'
import type { SubresourceActions } from '../resource/write/subresource.ts'
import type { Target } from '../resource/write/target.ts'
import { createObject, updateObject } from '../resource/write/write.ts'
import type { Scale } from '../schema/generated/types/autoscaling-v1.ts'

const eventsPerTake = 500

interface Identity {
  user: UserInfo
  term?: number
}

/**
 * The Client over the registry of this very process. It is trusted: writes are admitted and validated like those over
 * HTTP, but not authorized; the history names `user` as their author.
 */
export function createClient(registry: Registry, actions: SubresourceActions, user: string): Client {
  return new InProcessClient(registry, actions, { user: userNamed(user) })
}

function userNamed(name: string): UserInfo {
  const [system, kind, namespace] = name.split(':')
  if (system === 'system' && kind === 'serviceaccount' && namespace) {
    const groups = ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated']
    return { name, groups }
  }
  if (system === 'system' && kind === 'node') return { name, groups: ['system:nodes', 'system:authenticated'] }
  return { name, groups: ['system:authenticated'] }
}

class InProcessClient implements Client {
  constructor(
    readonly registry: Registry,
    readonly actions: SubresourceActions,
    readonly identity: Identity,
  ) {}

  resource<T extends KubernetesObject>(ref: ResourceRef<T>, namespace?: string): ResourceClient<T> {
    return new InProcessResource<T>(this, ref, namespace)
  }

  as(user: string): Client {
    return new InProcessClient(this.registry, this.actions, { ...this.identity, user: userNamed(user) })
  }

  fenced(term: number): Client {
    return new InProcessClient(this.registry, this.actions, { ...this.identity, term })
  }

  async dependentsOf(uid: string, namespace: string): Promise<StoredDependent[]> {
    try {
      return await storedDependents(this.registry, uid, namespace)
    } catch (error) {
      throw toApiError(error)
    }
  }
}

class InProcessResource<T extends KubernetesObject> implements ResourceClient<T> {
  #client: InProcessClient
  #ref: ResourceRef<T>
  #namespace: string | undefined

  constructor(client: InProcessClient, ref: ResourceRef<T>, namespace: string | undefined) {
    this.#client = client
    this.#ref = ref
    this.#namespace = namespace
  }

  get(name: string, options: ReadOptions = {}): Promise<T> {
    return this.#answer(async ({ registry }) => {
      const made = this.#made
      if (made) return (await made.get(this.#namespaceOf(), name)) as unknown as T
      const definition = registry.definitionOf(this.#ref)
      const item = await getObject(registry, definition, this.#namespaceOf(), name, options.resourceVersion)
      return typed<T>(item, definition)
    })
  }

  list(options: Omit<ListOptions, 'namespace'> = {}): Promise<ObjectList<T>> {
    return this.#answer(async ({ registry }) => {
      const made = this.#made
      if (made) {
        const items = await made.list({ ...options, namespace: this.#namespace ?? '' })
        return { items: items as unknown as T[], metadata: { resourceVersion: '' } }
      }
      const definition = registry.definitionOf(this.#ref)
      const query = { ...options, namespace: this.#namespace ?? '' }
      const result = await listObjects(registry, definition, query)
      const shown = options.metadataOnly ? brief : typed
      return {
        items: result.items.map((item) => shown<T>(item, definition)),
        metadata: {
          resourceVersion: String(result.revision),
          continue: result.continue,
          remainingItemCount: result.remainingItemCount,
        },
      }
    })
  }

  async *watch(options: Omit<WatchOptions, 'namespace'> = {}): AsyncGenerator<WatchEvent<T>> {
    const { registry } = this.#client
    const definition = registry.definitionOf(this.#ref)
    const filter = new ItemFilter({ ...options, namespace: this.#namespace }, definition)
    const revision = parseRevision(options.resourceVersion)
    if (revision === undefined) await registry.refresh()
    const watch = watchObjects(registry, definition, filter, { after: revision || undefined })
    const shown = options.namesOnly ? named : options.metadataOnly ? brief : typed
    const close = () => watch.close()
    options.signal?.addEventListener('abort', close)
    let isDelivering = false
    options.opened?.(() => isDelivering || watch.hasMore)
    try {
      let isInitial = !watch.initialDone
      while (!options.signal?.aborted && !watch.isClosed) {
        const events = watch.take(eventsPerTake)
        isDelivering = true
        for (const { type, item } of events) yield { type, object: shown<T>(item, definition) }
        isDelivering = false
        if (isInitial && watch.initialDone) {
          isInitial = false
          yield { type: 'BOOKMARK', resourceVersion: String(watch.initialRevision) }
        }
        if (events.length === 0) await watch.wait()
      }
    } finally {
      watch.close()
      options.signal?.removeEventListener('abort', close)
    }
  }

  create(object: T, options: WriteOptions = {}): Promise<T> {
    return this.#answer(async ({ registry }) => {
      const definition = registry.definitionOf(this.#ref)
      const namespace = this.#namespaceOf(object)
      const target = { definition, namespace, context: this.#context(options) }
      return typed<T>(await createObject(registry, target, () => conformed(object, definition)), definition)
    })
  }

  update(object: T, options: WriteOptions = {}): Promise<T> {
    return this.#update(object, '', options)
  }

  updateStatus(object: T, options: WriteOptions = {}): Promise<T> {
    return this.#update(object, 'status', options)
  }

  patch(name: string, patch: unknown, options: PatchOptions, subresource = ''): Promise<T> {
    return this.#answer(async ({ registry }) => {
      const document: PatchDocument = { type: options.type, body: patch, force: options.force }
      const target = this.#target(name, this.#namespaceOf(), options)
      return typed<T>((await patchObject(registry, target, document, subresource)).item, target.definition)
    })
  }

  delete(name: string, options: DeleteOptions = {}): Promise<void> {
    return this.#answer(async ({ registry }) => {
      await deleteObject(registry, this.#target(name, this.#namespaceOf(), options), options)
    })
  }

  createSubresource<B extends KubernetesObject, R extends KubernetesObject = B>(
    name: string,
    subresource: string,
    body: B,
    options: WriteOptions = {},
  ): Promise<R> {
    return this.#answer(async ({ registry, actions }) => {
      const target = this.#target(name, this.#namespaceOf(body), options)
      const copy = structuredClone(body) as unknown as ApiObject
      return (await actions.run(registry, target, subresource, copy)) as unknown as R
    })
  }

  getScale(name: string): Promise<Scale> {
    return this.#answer(async ({ registry }) => {
      const definition = this.#scaled(registry)
      const item = await getObject(registry, definition, this.#namespaceOf(), name, undefined)
      return scaleOf(item.object, definition.scale) as unknown as Scale
    })
  }

  updateScale(scale: Scale, options: WriteOptions = {}): Promise<Scale> {
    return this.#answer(async ({ registry }) => {
      const { scale: paths } = this.#scaled(registry)
      const target = this.#target(scale.metadata?.name ?? '', this.#namespaceOf(scale), options)
      const compute = (current: ApiObject) => withScale(current, scale as unknown as ApiObject, paths)
      const item = await updateObject(registry, target, { subresource: 'scale', compute, verb: 'scale' })
      return scaleOf(item.object, paths) as unknown as Scale
    })
  }

  #scaled(registry: Registry): ResourceDefinition {
    const definition = registry.definitionOf(this.#ref)
    if (!definition.subresources.some(({ name }) => name === 'scale')) throw notFound(this.#ref, 'scale')
    return definition
  }

  #update(object: T, subresource: string, options: WriteOptions): Promise<T> {
    return this.#answer(async ({ registry }) => {
      const name = object.metadata?.name
      if (!name) throw badRequest('metadata.name is required to update an object')
      const target = this.#target(name, this.#namespaceOf(object), options)
      const compute = () => conformed(object, target.definition)
      return typed<T>(await updateObject(registry, target, { subresource, compute, verb: 'update' }), target.definition)
    })
  }

  /** Of a kind that is not stored. */
  get #made(): ComputedObjects | undefined {
    const { group, version, resource } = this.#ref
    const found = this.#client.registry.resource(group, version, resource)
    return found?.storage ? undefined : found?.made
  }

  #target(name: string, namespace: string, options: WriteOptions): Target {
    return {
      definition: this.#client.registry.definitionOf(this.#ref),
      namespace,
      name,
      context: this.#context(options),
    }
  }

  #context(options: WriteOptions): WriteContext {
    const { user, term } = this.#client.identity
    return {
      user,
      isTrusted: true,
      term,
      dryRun: options.dryRun,
      fieldManager: options.fieldManager ?? fieldManagerOf(user.name),
      cause: options.cause ? Number(options.cause) || undefined : undefined,
      warn() {},
    }
  }

  #namespaceOf(object?: KubernetesObject): string {
    if (!this.#ref.namespaced) return ''
    const namespace = this.#namespace ?? object?.metadata?.namespace
    if (!namespace) throw badRequest(`a namespace is required to name one of ${this.#ref.resource}`)
    return namespace
  }

  async #answer<R>(run: (client: InProcessClient) => Promise<R>): Promise<R> {
    try {
      return await run(this.#client)
    } catch (error) {
      const answer = toApiError(error)
      if (answer.code === 500 && answer !== error) {
        this.#client.registry.log.error('a request of this process failed', {
          resource: this.#ref.resource,
          error: error instanceof Error ? (error.stack ?? error.message) : String(error),
        })
      }
      throw answer
    }
  }
}

/** A copy in the shape of its kind, as a body over HTTP would have become: quantities and times canonical, defaults in. */
function conformed(object: KubernetesObject, definition: ResourceDefinition): ApiObject {
  return toStored(conformValue(object, definition).object as ApiObject, definition)
}

function typed<T>(item: Item, definition: ResourceDefinition): T {
  return (isStoredForm(definition) ? item.object : convert(item.parse(), definition)) as unknown as T
}

function brief<T>(item: Item, definition: ResourceDefinition): T {
  return isStoredForm(definition) ? (new BriefObject(item) as T) : typed(item, definition)
}

function named<T>({ namespace, name, revision }: Item): T {
  return { metadata: { namespace: namespace || undefined, name, resourceVersion: String(revision) } } as T
}
