import type { Revision, TransactionClass } from '../../mesh/store/store.ts'
import type { Printer } from '../codec/printer/column.ts'
import type { ApiObject } from '../object/object.ts'
import type { ResourceRef } from '../object/resource-ref.ts'
import type { FieldCause } from '../object/status.ts'
import type { UserInfo } from '../object/user.ts'
import type { Resource } from '../schema/resource.ts'
import type { Schema } from '../schema/schema.ts'
import type { IndexedValues, ValueIndex } from './cache/value-index.ts'
import type { SelectableFields } from './selection/filter.ts'

/** Who asks for a write, and how. */
export interface WriteContext {
  user: UserInfo
  /** A part of this process: what it may do was decided when it was written. */
  isTrusted?: boolean
  /** It brings a change that a cut-off site has accepted to main. */
  isMerge?: boolean
  dryRun?: boolean
  fieldManager?: string
  /** The revision whose event made the caller act. */
  cause?: Revision
  /** What the client says of its change, as `trailersText` gives it. */
  trailers?: string
  /** One of several writes that are committed as one: admission's view shows those before it. */
  isStaged?: boolean
  /** Raft term of a leader-only loop. */
  term?: number
  /** Adds a line to the response's Warning headers. */
  warn(message: string): void
  /** Notes something for the audit log, where it logs the request at this level or more; the first value of a key stays. */
  annotate?(key: string, value: string, level?: AuditLevel): void
}

export type AuditLevel = 'Metadata' | 'Request'

/** What must hold, and what else changes, in the transaction that writes an object. */
export interface TransactionDraft {
  preconditions: { key: string; revision: Revision }[]
  changes: { key: string; value: Uint8Array | null; ttlMs?: number }[]
  /**
   * Set by admission where many writes change the same object beside their own, and so take turns: to be called once
   * this one is committed or given up. What may have been written counts as written.
   */
  settled?: (isWritten: boolean) => void
  isSent?: boolean
}

/** How a strategy sees the rest of the cluster: at the newest revision this node has. */
export interface ClusterView {
  nowMs: number
  /** The object, with the revision to make a precondition of. */
  get(ref: Pick<ResourceRef, 'group' | 'resource'>, namespace: string, name: string): SeenObject | undefined
  list(ref: Pick<ResourceRef, 'group' | 'resource'>, namespace?: string): ApiObject[]
  /** Which of these values some object has. */
  index(ref: Pick<ResourceRef, 'group' | 'resource'>, valuesOf: IndexedValues): Pick<ValueIndex, 'has'>
}

interface SeenObject {
  object: ApiObject
  key: string
  revision: Revision
}

/** What a write through a subresource may change, where the generic rules do not tell. */
export interface SubresourceRules {
  /** Instead of the generic reset of what this request may not change. */
  reset?(object: ApiObject, current: ApiObject, view: ClusterView): void
  /** Of the subresource; the object itself is checked by its kind's rules. */
  validate?(object: ApiObject, current: ApiObject): FieldCause[]
}

/** Where a kind needs more than the generic rules. All functions change `object`, a copy of their own, or return. */
export interface Strategy {
  /** Beside metadata.name and metadata.namespace. */
  fields?: SelectableFields
  /** metadata.generation counts changes of everything but metadata and status. */
  hasGeneration?: boolean
  /** A PUT of an object that is not there makes it. Upstream: AllowCreateOnUpdate. */
  isMadeByUpdate?: boolean
  /** Without a name it gets a uid for one. Upstream: limitrangeStrategy.PrepareForCreate. */
  isNamedByUid?: boolean
  /** A PUT must say which version it replaces. Upstream: AllowUnconditionalUpdate is false. */
  needsVersion?: boolean
  /** A status that comes with a create stays: a kubelet registers its node so. Upstream: nodeStrategy.PrepareForCreate. */
  keepsStatusOnCreate?: boolean
  /** Class of writes to the main resource; `status` of those to its status. Default durable. */
  transactionClass?: { main?: TransactionClass; status?: TransactionClass }
  /** Objects go away by themselves this long after their last write. */
  ttlMs?: number
  /** After defaulting: resets what clients may not set. The generic part has dropped status. */
  prepareForCreate?(object: ApiObject, view: ClusterView, context: WriteContext): void
  /** The generic part has restored status and metadata. */
  prepareForUpdate?(object: ApiObject, current: ApiObject, view: ClusterView, context: WriteContext): void
  /** What of the metadata a write of the status leaves as it is, beside finalizers and owners. */
  keptByStatus?: ('labels' | 'annotations')[]
  /** The generic part has restored everything but status. */
  prepareForStatusUpdate?(object: ApiObject, current: ApiObject, view: ClusterView): void
  /** The stored object as validation sees it for this writer: a field left out here may change though it is immutable. */
  validatedAgainst?(current: ApiObject, context: WriteContext): ApiObject
  /** Beyond the schema. */
  validate?(object: ApiObject): FieldCause[]
  /** Of a new object, by what else there is. */
  validateCreate?(object: ApiObject, view: ClusterView): FieldCause[]
  validateUpdate?(object: ApiObject, current: ApiObject): FieldCause[]
  /** Of a write of the status alone. */
  validateStatusUpdate?(object: ApiObject, current: ApiObject, view: ClusterView): FieldCause[]
  /**
   * Claims what must be unique (addresses, ports) as keys of their own in the draft, and writes it into the object.
   * `object` undefined: deleted. Throws ApiError when nothing is free.
   */
  allocate?(
    object: ApiObject | undefined,
    current: ApiObject | undefined,
    draft: TransactionDraft,
    view: ClusterView,
  ): void
  /** Seconds between the request and the end; undefined: at once. Only pods have it. */
  gracePeriodSeconds?(object: ApiObject, asked: number | undefined): number
  /** On the way out: what the generic part does not know, e.g. a namespace's phase. True: keep the object. */
  beginDeletion?(object: ApiObject, view: ClusterView): boolean
  /** True when the object, already marked as deleted, may go now. Default: no finalizers are left. */
  mayVanish?(object: ApiObject): boolean
  /** By the subresource's name. */
  subresources?: Record<string, SubresourceRules>
  /**
   * What becomes of the objects that it owns when a deletion does not say. Default: they go too; `orphaned`: they stay;
   * `none`: it owns none, whatever is said. Upstream: DefaultGarbageCollectionPolicy.
   */
  dependents?: 'orphaned' | 'none'
  /** Told to who deletes without a word of dependents. */
  warnsOfOrphans?: string
  /** DELETE answers with the object instead of a Status. */
  returnsDeleted?: boolean
}

/** Between the form that objects are stored in and the one that a definition serves; both may give a new object. */
export interface Conversion {
  toServed(object: ApiObject): ApiObject
  toStored(object: ApiObject): ApiObject
}

/** Where a custom resource has what its Scale shows, as names on the way; `selector`: a text. */
export interface ScalePaths {
  specReplicas: readonly string[]
  statusReplicas: readonly string[]
  selector?: readonly string[]
}

/** A served resource: facts from the schema, how its objects are checked, the strategy, and where it is stored. */
export interface ResourceDefinition extends Resource {
  /**
   * The group and version objects are stored under (events.k8s.io is stored as core/v1), with their schema for a kind
   * that is not built in.
   */
  storage: { group: string; version: string; schema?: Schema }
  /** Objects written before this revision may have the form of an earlier definition: they are read by `conversion`. */
  since?: Revision
  /** Where its Scale is, if that is not as in built-in workloads. */
  scale?: ScalePaths
  /** Where the stored form differs in more than its apiVersion. */
  conversion?: Conversion
  /**
   * Where a webhook converts: many objects at once, in their order, each from the form that its apiVersion says. It stands
   * in for `conversion` then. What it is given may be changed.
   */
  convertOutside?(objects: ApiObject[], apiVersion: string): Promise<ApiObject[]>
  strategy: Strategy
  /** The columns of its Tables, for a kind that is not built in. Default: name and age. */
  printer?: Printer
  /** What status is before anybody wrote one; undefined when the kind has no status of its own. */
  emptyStatus(): Record<string, unknown> | undefined
  /** Fills what the client left out. */
  setDefaults(object: ApiObject): void
  /** With `current`, what is wrong with that already is left out, where nobody gains by it. */
  validate(object: ApiObject, current?: ApiObject): FieldCause[]
  validateUpdate?(object: ApiObject, current: ApiObject): FieldCause[]
  /** Of a write of the status alone. */
  validateStatusUpdate?(object: ApiObject, current: ApiObject): FieldCause[]
  /** Tells of a valid object what may not be meant so. */
  warnOf?(object: ApiObject, warn: (message: string) => void, current?: ApiObject): void
}

export function hasStatus(definition: ResourceDefinition): boolean {
  return definition.subresources.some((subresource) => subresource.name === 'status')
}
