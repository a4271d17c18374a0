/**
 * The API as controllers, scheduler, worker and network see it: the same semantics as over HTTP (admission,
 * defaulting, resourceVersions, conflicts), without a socket. The only door to the cluster for these parts.
 */
import type { KubernetesObject } from '../object/object.ts'
import type { ResourceRef } from '../object/resource-ref.ts'
import type { Scale } from '../schema/generated/types/autoscaling-v1.ts'

export interface ReadOptions {
  /** Absent: linearizable. '0': whatever this node has. */
  resourceVersion?: string
}

export interface ListOptions extends ReadOptions {
  namespace?: string
  labelSelector?: string
  fieldSelector?: string
  limit?: number
  continue?: string
  /** The client may return a `BriefObject` in place of each object, which saves parsing it. */
  metadataOnly?: boolean
}

export interface WatchOptions {
  namespace?: string
  labelSelector?: string
  fieldSelector?: string
  /** Events after this one. Absent or '0': begin with synthetic ADDED events of the present state. */
  resourceVersion?: string
  /** Objects have their namespace, name and resourceVersion, and nothing else: none is read for this. */
  namesOnly?: boolean
  /** As in `ListOptions`. */
  metadataOnly?: boolean
  signal?: AbortSignal
  /** Called when the watch begins, with a function that says whether this node has events that the consumer has not yet handled. */
  opened?(hasBacklog: () => boolean): void
}

export interface WriteOptions {
  dryRun?: boolean
  fieldManager?: string
  /** The revision whose event made the caller act: recorded as the operation's cause. */
  cause?: string
}

export interface DeleteOptions extends WriteOptions {
  gracePeriodSeconds?: number
  propagationPolicy?: 'Orphan' | 'Background' | 'Foreground'
  preconditions?: { uid?: string; resourceVersion?: string }
}

type PatchType = 'json' | 'merge' | 'strategic' | 'apply'

export interface PatchOptions extends WriteOptions {
  type: PatchType
  /** Apply only: take fields over from other managers. */
  force?: boolean
}

export interface ObjectList<T> {
  items: T[]
  metadata: { resourceVersion: string; continue?: string; remainingItemCount?: number }
}

export type WatchEvent<T> =
  { type: 'ADDED' | 'MODIFIED' | 'DELETED'; object: T } | { type: 'BOOKMARK'; resourceVersion: string }

/** Subresources that take or give another kind of object are reached through `subresource`. */
export interface ResourceClient<T extends KubernetesObject> {
  get(name: string, options?: ReadOptions): Promise<T>
  list(options?: Omit<ListOptions, 'namespace'>): Promise<ObjectList<T>>
  /** Throws ApiError with reason Expired when the resourceVersion is too old: list again. */
  watch(options?: Omit<WatchOptions, 'namespace'>): AsyncIterable<WatchEvent<T>>
  create(object: T, options?: WriteOptions): Promise<T>
  update(object: T, options?: WriteOptions): Promise<T>
  updateStatus(object: T, options?: WriteOptions): Promise<T>
  patch(name: string, patch: unknown, options: PatchOptions, subresource?: string): Promise<T>
  delete(name: string, options?: DeleteOptions): Promise<void>
  /** POST to a subresource, e.g. `binding`, `eviction`, `token`. */
  createSubresource<B extends KubernetesObject, R extends KubernetesObject = B>(
    name: string,
    subresource: string,
    body: B,
    options?: WriteOptions,
  ): Promise<R>
  /** How many replicas are wanted and there, of any kind that has a `scale`. NotFound for others. */
  getScale(name: string): Promise<Scale>
  /** Without a resourceVersion, whatever the workload is by now. */
  updateScale(scale: Scale, options?: WriteOptions): Promise<Scale>
}

/** Objects are shared and must not be changed by the caller: copy (structuredClone) before writing. */
export interface Client {
  /**
   * `namespace` selects one namespace; for namespaced resources without it, list and watch span all namespaces and
   * the other verbs use the object's own metadata.namespace.
   */
  resource<T extends KubernetesObject>(ref: ResourceRef<T>, namespace?: string): ResourceClient<T>
  /** A client whose writes are made as another user, e.g. `system:serviceaccount:kube-system:deployment-controller`. */
  as(user: string): Client
  /** A client whose writes carry this Raft term and are refused once it is over (leader-only loops). */
  fenced(term: number): Client
  /**
   * The stored objects that name this uid as an owner, in the newest state: in one namespace, or everywhere for ''. It has no
   * counterpart in HTTP, and also finds custom objects that cannot be listed, as when their conversion webhook is down.
   */
  dependentsOf(uid: string, namespace: string): Promise<StoredDependent[]>
}

export interface StoredDependent extends Pick<ResourceRef, 'group' | 'resource'> {
  namespace: string
  name: string
  /** Its reference has `blockOwnerDeletion`. */
  isBlocking: boolean
}
