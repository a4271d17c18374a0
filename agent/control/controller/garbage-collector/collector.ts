import type { ResourceClient } from '../../../../api/client/client.ts'
import type { ObjectKey, WorkQueue } from '../../../../api/client/informer.ts'
import { createWorkQueue } from '../../../../api/client/work-queue.ts'
import { ApiError, ignoreNotFound, isReason } from '../../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import { customresourcedefinitions } from '../../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../../../api/schema/generated/types/apiextensions-v1.ts'
import { nextBackoffMs } from '../../../../mesh/clock/backoff.ts'
import type { ControlContext, Runnable } from '../../controller-runtime/context.ts'
import { type ApiObject, apiVersionOf, hasFinalizer, uidOf, withMetadata, withoutFinalizer } from '../../object/meta.ts'
import { customResource, deletableResources } from '../../object/resources.ts'
import type { OwnerReference, ResourceRef } from '../../object/types.ts'
import { decideCollection, type OwnerState } from './decision.ts'
import { foregroundFinalizer, type Item, OwnershipGraph, orphanFinalizer } from './graph.ts'

/** Resources that are numerous and have no relevant owners. */
const ignored = new Set(['/events'])
const concurrency = 20
/** The cache size for owners known to be gone, so that many dependents cause one lookup. */
const maxAbsent = 500
/** How often an owner is checked again while it waits for dependents that no informer shows. */
const firstWaitMs = 100
const maxWaitMs = 30_000

/** Deletes objects whose owners are gone, using one ownership graph over all resources, fed by their informers. */
export class GarbageCollector implements Runnable {
  readonly name = 'generic-garbage-collector'
  readonly #context: ControlContext
  readonly #graph = new OwnershipGraph()
  readonly #refs = new Map<string, ResourceRef>()
  /** By `group/resource`, the version that a CRD serves now: not always the one in which an object was first seen. */
  readonly #served = new Map<string, ResourceRef>()
  /** The UIDs of deleted objects, and the references whose lookup found no owner. */
  readonly #absent = new Set<string>()
  /** When each CRD was established, by its resource. */
  readonly #servedSince = new WeakMap<ResourceRef, number>()
  /** Objects with an owner of a kind that is not served. They are checked again when new kinds appear. */
  readonly #undecided = new Set<string>()
  /** The last retry delay of each such owner, by UID. */
  readonly #waitsMs = new Map<string, number>()
  #queue: WorkQueue | undefined
  #isStopped = false

  constructor(context: ControlContext) {
    const client = context.client.as('system:serviceaccount:kube-system:generic-garbage-collector')
    this.#context = { ...context, client, log: context.log.child('garbage') }
  }

  async start(): Promise<void> {
    const { informers, log, random } = this.#context
    const refs = deletableResources().filter(({ group, resource }) => !ignored.has(`${group}/${resource}`))
    await Promise.all(refs.map((ref) => informers.of(ref).synced()))
    if (this.#isStopped) return
    this.#queue = createWorkQueue({ work: (uid) => this.#work(uid), log, concurrency, random, maxDelayMs: 30_000 })
    for (const ref of refs) this.#follow(ref)
    informers.of(customresourcedefinitions).addHandler({
      added: (definition) => this.#followCustom(definition),
      updated: (_, definition) => this.#followCustom(definition),
    })
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#queue?.stop()
  }

  #followCustom(definition: CustomResourceDefinition): void {
    const ref = customResource(definition)
    if (!ref) return
    const kind = kindOf(apiVersionOf(ref), ref.kind)
    const isKnown = this.#refs.has(kind)
    // A re-created CRD may have a different scope.
    this.#refs.set(kind, ref)
    this.#served.set(`${ref.group}/${ref.resource}`, ref)
    const established = definition.status?.conditions?.find(({ type }) => type === 'Established')
    this.#servedSince.set(ref, Date.parse(established?.lastTransitionTime ?? ''))
    if (isKnown) return
    this.#follow(ref)
    this.#add([...this.#undecided])
    this.#undecided.clear()
  }

  #follow(ref: ResourceRef): void {
    this.#refs.set(kindOf(apiVersionOf(ref), ref.kind), ref)
    const changed = (object: KubernetesObject) => this.#add(this.#graph.set(ref, object as ApiObject))
    this.#context.informers.of(ref).addHandler({
      metadataOnly: true,
      added: changed,
      updated: (_, object) => changed(object),
      deleted: (object) => {
        this.#undecided.delete(uidOf(object))
        this.#waitsMs.delete(uidOf(object))
        this.#remember(uidOf(object))
        this.#add(this.#graph.delete(uidOf(object)))
      },
    })
  }

  #add(uids: string[]): void {
    for (const uid of uids) this.#queue?.add(uid)
  }

  #remember(key: string): void {
    this.#absent.add(key)
    if (this.#absent.size > maxAbsent) this.#absent.delete(this.#absent.values().next().value!)
  }

  async #work(uid: ObjectKey): Promise<void> {
    const item = this.#graph.get(uid)
    if (!item) return
    try {
      await this.#settle(item)
    } catch (error) {
      if (this.#isStopped) return
      // The object is gone or changed. The informer will report that, unless it already has.
      if (isReason(error, 'NotFound') && !this.#graph.get(uid)) return
      throw error
    }
  }

  async #settle(item: Item): Promise<void> {
    const states = new Map<string, OwnerState>()
    for (const owner of item.owners) states.set(owner.uid, await this.#stateOf(item, owner))
    const decision = decideCollection(item, this.#graph.dependentsOf(item.uid), ({ uid }) => states.get(uid)!)
    switch (decision.kind) {
      case 'keep':
        return
      case 'orphan dependents':
        for (const dependent of this.#graph.dependentsOf(item.uid)) await this.#dropOwners(dependent, [item.uid])
        if (await this.#hasUnseenDependents(item)) return
        await this.#dropFinalizer(item, orphanFinalizer)
        return
      case 'finish foreground':
        if (await this.#hasUnseenDependents(item)) return
        await this.#dropFinalizer(item, foregroundFinalizer)
        return
      case 'await dependents':
        this.#add(decision.dependents)
        return
      case 'drop owners':
        await this.#dropOwners(item, decision.uids)
        return
      case 'delete':
        if (decision.unblock.length > 0) await this.#unblock(item, decision.unblock)
        await this.#delete(item, decision.policy)
    }
  }

  /**
   * Whether the store holds dependents that the graph has not seen yet. A CRD's informer starts late, may lag, or may
   * never sync; if the owner were removed meanwhile, dependents that should be orphaned would be deleted.
   */
  async #hasUnseenDependents(item: Item): Promise<boolean> {
    const { client, events } = this.#context
    const dependents = (await client.dependentsOf(item.uid, item.namespace)).filter(
      ({ group, resource, isBlocking }) => (item.isOrphaning || isBlocking) && !ignored.has(`${group}/${resource}`),
    )
    const waitedMs = this.#waitsMs.get(item.uid)
    const [first] = dependents
    if (first === undefined) return false
    const waitMs = nextBackoffMs({ firstMs: firstWaitMs, maxMs: maxWaitMs }, waitedMs)
    this.#waitsMs.set(item.uid, waitMs)
    this.#queue?.addAfter(item.uid, waitMs)
    const object = waitMs === maxWaitMs && waitedMs !== maxWaitMs ? await this.#fresh(item) : undefined
    if (object) {
      const kind = `${first.resource}.${first.group}`
      const message = `The deletion waits for dependents that cannot be listed, such as ${kind} ${first.name}: check that their CRD serves a version and that its conversion webhook answers`
      events.record({ object, type: 'Warning', reason: 'DependentsUnavailable', message, component: this.name })
    }
    return true
  }

  /** An owner in the graph exists; for any other owner the API server must be asked. */
  async #stateOf(item: Item, owner: OwnerReference): Promise<OwnerState> {
    const known = this.#graph.get(owner.uid)
    if (known) {
      // An owner in another namespace counts as absent.
      if (known.namespace !== '' && known.namespace !== item.namespace) return 'absent'
      return known.isForeground ? 'waiting' : 'solid'
    }
    // A reference can combine a live object's UID with a wrong kind, namespace or name, so a lookup proves nothing about the UID.
    const reference = JSON.stringify([owner.uid, owner.apiVersion, owner.kind, item.namespace, owner.name])
    if (this.#absent.has(owner.uid) || this.#absent.has(reference)) return 'absent'
    const ref = this.#refs.get(kindOf(owner.apiVersion, owner.kind)) ?? this.#otherVersion(owner)
    if (!ref) {
      // Nobody can say whether it is gone.
      this.#undecided.add(item.uid)
      return 'solid'
    }
    if (ref.namespaced && item.namespace === '') return 'solid'
    const place = this.#context.client.resource(ref, ref.namespaced ? item.namespace : undefined)
    try {
      const found = await place.get(owner.name)
      if (uidOf(found) === owner.uid) return 'solid'
    } catch (error) {
      if (!isReason(error, 'NotFound')) throw error
      if (!(await isServed(place))) {
        this.#undecided.add(item.uid)
        return 'solid'
      }
    }
    if (await this.#isOlderThanKind(item, ref)) return 'solid'
    // Not cached for CRDs, where the result depends on whether the dependent is older than the CRD.
    if (!this.#servedSince.has(ref)) this.#remember(reference)
    return 'absent'
  }

  /**
   * Earlier releases served no custom resources but kept objects that name one as their owner, e.g. data restored from
   * another cluster. Such an owner never existed here, so it does not count as deleted.
   */
  async #isOlderThanKind(item: Item, ref: ResourceRef): Promise<boolean> {
    const sinceMs = this.#servedSince.get(ref)
    if (sinceMs === undefined) return false
    const { creationTimestamp = '' } = (await this.#fresh(item))?.metadata ?? {}
    return Date.parse(creationTimestamp) < sinceMs
  }

  /** References may name any version that the group serves. */
  #otherVersion({ apiVersion, kind }: OwnerReference): ResourceRef | undefined {
    const group = apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''
    return [...this.#refs.values()].find((ref) => ref.group === group && ref.kind === kind)
  }

  #clientOf({ ref, namespace }: Item): ResourceClient<KubernetesObject> {
    return this.#context.client.resource(
      this.#served.get(`${ref.group}/${ref.resource}`) ?? ref,
      namespace || undefined,
    )
  }

  async #fresh(item: Item): Promise<ApiObject | undefined> {
    try {
      const found = await this.#clientOf(item).get(item.name)
      return uidOf(found) === item.uid ? (found as ApiObject) : undefined
    } catch (error) {
      if (isReason(error, 'NotFound')) return undefined
      throw error
    }
  }

  async #dropOwners(item: Item, uids: readonly string[]): Promise<void> {
    await this.#change(item, (object) => {
      const ownerReferences = object.metadata?.ownerReferences?.filter(({ uid }) => !uids.includes(uid))
      return withMetadata(object, { ownerReferences })
    })
  }

  async #unblock(item: Item, uids: readonly string[]): Promise<void> {
    await this.#change(item, (object) => {
      const ownerReferences = object.metadata?.ownerReferences?.map((owner) =>
        uids.includes(owner.uid) ? { ...owner, blockOwnerDeletion: false } : owner,
      )
      return withMetadata(object, { ownerReferences })
    })
  }

  async #dropFinalizer(item: Item, finalizer: string): Promise<void> {
    await this.#change(item, (object) =>
      hasFinalizer(object, finalizer) ? withoutFinalizer(object, finalizer) : object,
    )
  }

  async #change(item: Item, change: (object: ApiObject) => ApiObject): Promise<void> {
    const object = await this.#fresh(item)
    if (!object) return
    const changed = change(object)
    if (changed === object) return
    await this.#clientOf(item).update(changed, { cause: object.metadata?.resourceVersion }).catch(ignoreNotFound)
  }

  /** Deletes only if the owners have not changed since the decision. */
  async #delete(item: Item, policy: 'Background' | 'Foreground' | 'Orphan'): Promise<void> {
    const object = await this.#fresh(item)
    if (!object) return
    const owners = object.metadata?.ownerReferences ?? []
    const isJudged = owners.length === item.owners.length && owners.every(({ uid }, i) => uid === item.owners[i]!.uid)
    if (!isJudged) throw new ApiError(409, 'Conflict', `the owners of ${item.ref.resource} ${item.name} have changed`)
    const { resourceVersion } = object.metadata ?? {}
    const propagationPolicy = hasFinalizer(object, orphanFinalizer) ? 'Orphan' : policy
    await this.#clientOf(item).delete(item.name, {
      propagationPolicy,
      preconditions: { uid: item.uid, resourceVersion },
      cause: resourceVersion,
    })
  }
}

/**
 * Whether a 404 means that the object is gone: a CRD or one of its versions can be removed while its objects remain. A
 * list returns 404 only in that case.
 */
async function isServed(place: ResourceClient<KubernetesObject>): Promise<boolean> {
  try {
    // Lists one name only, because listing all objects would be expensive.
    await place.list({ resourceVersion: '0', fieldSelector: 'metadata.name=any' })
    return true
  } catch (error) {
    if (isReason(error, 'NotFound')) return false
    throw error
  }
}

function kindOf(apiVersion: string, kind: string): string {
  return `${apiVersion} ${kind}`
}
