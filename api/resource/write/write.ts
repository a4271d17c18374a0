import type { Committed, TransactionClass } from '../../../mesh/store/store.ts'
import { isReason } from '../../object/api-error.ts'
import { isEqualJson } from '../../object/json-value.ts'
import type { ApiObject } from '../../object/object.ts'
import { alreadyExists, conflict, type FieldCause, invalid, modified, notFound } from '../../object/status.ts'
import type { AdmissionRequest } from '../admission.ts'
import { Item, storedBytes } from '../cache/item.ts'
import { convertedFor, inStoredVersion, isOfEarlierVersion } from '../conversion.ts'
import {
  type ClusterView,
  hasStatus,
  type ResourceDefinition,
  type Strategy,
  type SubresourceRules,
  type TransactionDraft,
  type WriteContext,
} from '../definition.ts'
import type { Registry } from '../registry.ts'
import { trackWrite } from './field-manager.ts'
import { checkListLengths } from './list-limits.ts'
import { checkName, checkUid, checkUnversioned, initializeMetadata, restoreMetadata } from './object-metadata.ts'
import type { Target } from './target.ts'

/** How often a write is tried: a failed precondition has admission run again, on fresh state. */
export const maxAttempts = 5
/** The same of a write that takes turns: where many nodes change one object all the time, each loses often. */
const maxTurns = 100

/**
 * Creates. `make` gives the decoded object anew for each attempt, since every attempt changes it.
 * `isApplied`: it carries managedFields already. `isNamed`: the request names the object, as an apply and a PUT do.
 * Throws ApiError: AlreadyExists, NotFound (namespace), Invalid ...
 */
export async function createObject(
  registry: Registry,
  target: Omit<Target, 'name'>,
  make: () => ApiObject,
  { isApplied = false, isNamed = false } = {},
): Promise<Item> {
  const { definition, namespace } = target
  let name = ''
  let attempts = maxAttempts
  for (let attempt = 0; attempt < attempts; attempt++) {
    if (attempt > 0) await (attempts === maxTurns ? registry.catchUp() : registry.refresh())
    const made = make()
    const object = definition.convertOutside ? await convertedFor(made, definition, 'stored') : made
    const generated = initializeMetadata(target, object, registry.clock.nowMs())
    name = object.metadata.name ?? ''
    const key = registry.keyOf(definition, namespace, name)
    const existing = registry.cacheOf(definition).get(key)
    if (existing && !generated && !object.metadata.resourceVersion) {
      // What this node has may be old: somebody may have deleted it elsewhere.
      if (attempt === 0) continue
      throw alreadyExists(definition, name)
    }
    const draft: TransactionDraft = { preconditions: [{ key, revision: 0 }], changes: [] }
    try {
      const item = await tryCreate(registry, { ...target, name }, object, draft, { isApplied, isNamed })
      if (item) return item
    } catch (error) {
      // Its namespace may have been made a moment ago, through another node.
      if (attempt > 0 || !isReason(error, 'NotFound')) throw error
    } finally {
      if (draft.settled) void registry.catchUp().then(() => draft.settled?.(draft.isSent === true))
    }
    if (draft.settled) attempts = maxTurns
  }
  throw conflict(definition, name, 'the objects that this write depends on kept changing; please try again')
}

async function tryCreate(
  registry: Registry,
  target: Target,
  object: ApiObject,
  draft: TransactionDraft,
  { isApplied, isNamed }: { isApplied: boolean; isNamed: boolean },
): Promise<Item | undefined> {
  const { definition, namespace, name, context } = target
  const { key } = draft.preconditions[0]!
  checkListLengths(target, object)
  const view = registry.view()
  const complete = () => {
    const status = definition.emptyStatus()
    if (status && !(definition.strategy.keepsStatusOnCreate && object.status)) object.status = status
    definition.setDefaults(object)
  }
  complete()
  const request: AdmissionRequest = {
    operation: 'CREATE',
    definition,
    subresource: '',
    namespace,
    name,
    object,
    current: undefined,
    isNamed: isApplied || isNamed,
    context,
    view,
    draft,
  }
  await registry.admission.mutate(request)
  if (request.isChanged) complete()
  definition.strategy.prepareForCreate?.(object, view, context)
  definition.strategy.allocate?.(object, undefined, draft, view)
  const causes = definition.strategy.validateCreate?.(object, view) ?? []
  refuse(definition, object, [...causes, ...causesOf(definition, object, undefined)])
  await registry.admission.validate(request)
  checkUnversioned(object)
  if (!context.isTrusted) definition.warnOf?.(object, context.warn)
  const transactionClass = classOf(definition, false)
  if (!isApplied && isTracked(context, transactionClass)) {
    trackWrite(target, '', undefined, object, registry.clock.nowMs())
  }
  const value = storedBytes(object)
  registry.admitGrowth?.(context, { namespace, resource: definition.resource, bytes: value.length })
  if (context.dryRun) return new Item(key, namespace, name, value, 0)
  draft.changes.push({ key, value })
  const committed = await sent(
    registry,
    draft,
    { class: transactionClass, ttlMs: definition.strategy.ttlMs },
    context,
    `create ${definition.resource} ${namespace === '' ? name : `${namespace}/${name}`}`,
  )
  return committed && new Item(key, namespace, name, value, committed.revision)
}

interface UpdateOptions extends SubresourceRules {
  /** '' for the object itself, `status`, or another that writes through the object (`scale`, `ephemeralcontainers`). */
  subresource: string
  /** The new object from the present one, anew for each attempt. The argument may be changed and returned. */
  compute(current: ApiObject): ApiObject | Promise<ApiObject>
  /** `compute` does not use its argument, so no copy is parsed for it. */
  ignoresCurrent?: boolean
  /** The result carries its managedFields already (server-side apply). */
  isApplied?: boolean
  /** What the operation is called in the history. */
  verb: string
}

/** Writes that do not count as a change of what is wanted. */
const withoutGeneration = new Set(['status', 'binding', 'finalize'])

/** Update and patch. Returns the present item unchanged when nothing would change. */
export async function updateObject(registry: Registry, target: Target, options: UpdateOptions): Promise<Item> {
  const { definition, namespace, name } = target
  let isFresh = false
  let attempts = maxAttempts
  for (let attempt = 0; attempt < attempts; attempt++) {
    if (attempt > 0 && !isFresh) {
      await registry.refresh()
      isFresh = true
    }
    const found = registry.peek(definition, namespace, name)
    if (!found) {
      if (isFresh) throw notFound(definition, name)
      continue
    }
    const preconditions = registry.cache.preconditionsOf(found)
    const current = isOfEarlierVersion(found, definition) ? await inStoredVersion(found, definition) : found
    const object = await computed(definition, current, options)
    checkName(target, object)
    const asked = object.metadata.resourceVersion
    if (asked && asked !== String(current.revision)) {
      if (isFresh) throw modified(definition, name)
      continue
    }
    const draft: TransactionDraft = { preconditions, changes: [] }
    try {
      const item = await tryUpdate(registry, target, options, current, object, draft)
      if (item) return item
    } finally {
      if (draft.settled) void registry.catchUp().then(() => draft.settled?.(draft.isSent === true))
    }
    isFresh = draft.settled !== undefined
    if (!isFresh) continue
    attempts = maxTurns
    await registry.catchUp()
  }
  throw modified(definition, name)
}

async function computed(definition: ResourceDefinition, current: Item, options: UpdateOptions): Promise<ApiObject> {
  const { compute, ignoresCurrent } = options
  if (!definition.convertOutside) return await compute(ignoresCurrent ? current.object : current.parse())
  const served = await convertedFor(current.parse(), definition, 'served')
  return await convertedFor(await compute(served), definition, 'stored')
}

async function tryUpdate(
  registry: Registry,
  target: Target,
  options: UpdateOptions,
  currentItem: Item,
  object: ApiObject,
  draft: TransactionDraft,
): Promise<Item | undefined> {
  const { definition, namespace, name, context } = target
  const { strategy } = definition
  const current = currentItem.object
  const { subresource } = options
  const view = registry.view()
  checkUid(target, object, current)
  const isStatus = subresource === 'status'
  const restore = () => {
    if (options.reset) options.reset(object, current, view)
    else if (isStatus) restoreAllButStatus(object, current, strategy.keptByStatus)
    else restoreStatus(definition, object, current)
    restoreMetadata(object, current)
  }
  restore()
  checkListLengths(target, object, current)
  definition.setDefaults(object)
  const { key } = currentItem
  const request: AdmissionRequest = {
    operation: 'UPDATE',
    definition,
    subresource,
    namespace,
    name,
    object,
    current,
    context,
    view,
    draft,
  }
  await registry.admission.mutate(request)
  if (request.isChanged) restore()
  if (isStatus) strategy.prepareForStatusUpdate?.(object, current, view)
  else if (!options.reset) strategy.prepareForUpdate?.(object, current, view, context)
  if (strategy.hasGeneration && !withoutGeneration.has(subresource) && hasNewGeneration(definition, object, current)) {
    object.metadata.generation = (current.metadata.generation ?? 0) + 1
  }
  const vanishes = object.metadata.deletionTimestamp !== undefined && mayVanish(definition, object)
  if (!isStatus || vanishes) strategy.allocate?.(vanishes ? undefined : object, current, draft, view)
  if (subresource === '' || subresource === 'scale') refuseInvalid(definition, object, currentItem, context)
  else if (isStatus) refuseInvalidStatus(definition, object, current, view)
  else refuse(definition, object, options.validate?.(object, current) ?? [])
  await registry.admission.validate(request)
  if (!context.isTrusted && subresource === '') definition.warnOf?.(object, context.warn, current)
  const transactionClass = classOf(definition, isStatus)
  if (!options.isApplied && isTracked(context, transactionClass)) {
    trackWrite(target, subresource, current, object, registry.clock.nowMs())
  }
  const value = storedBytes(object)
  const isSame =
    !vanishes &&
    (Buffer.compare(value, currentItem.value) === 0 || isEqualJson(withoutVersion(object), withoutVersion(current)))
  // Migrations write objects as they are, to have them stored in today's version.
  const isOutdated = () => isOfEarlierVersion(registry.cacheOf(definition).get(key) ?? currentItem, definition)
  if (isSame && draft.changes.length === 0 && !isOutdated()) return currentItem
  const bytes = vanishes ? 0 : value.length - currentItem.sizeBytes
  registry.admitGrowth?.(context, { namespace, resource: definition.resource, bytes, isUpdate: true, isStatus })
  if (context.dryRun) return new Item(key, namespace, name, value, currentItem.revision)
  draft.changes.push({ key, value: vanishes ? null : value })
  const committed = await sent(
    registry,
    draft,
    { class: transactionClass, ttlMs: strategy.ttlMs },
    context,
    `${options.verb} ${definition.resource}${subresource === '' ? '' : `/${subresource}`} ${namespace === '' ? name : `${namespace}/${name}`}`,
  )
  return committed && new Item(key, namespace, name, value, committed.revision)
}

async function sent(
  registry: Registry,
  draft: TransactionDraft,
  more: { class: TransactionClass; ttlMs?: number },
  ...of: [WriteContext, string]
): Promise<Committed | undefined> {
  draft.isSent = true
  const committed = await registry.commit({ ...draft, ...more }, ...of)
  draft.isSent = committed !== undefined
  return committed
}

function classOf({ strategy: { transactionClass } }: ResourceDefinition, isStatus: boolean): TransactionClass {
  return (isStatus ? (transactionClass?.status ?? transactionClass?.main) : transactionClass?.main) ?? 'durable'
}

/** Heartbeats and reports of this process's own parts are not: nobody applies them, and they are most of all writes. */
function isTracked(context: WriteContext, transactionClass: TransactionClass): boolean {
  return !(context.isTrusted && transactionClass === 'transient')
}

function withoutVersion(object: ApiObject): ApiObject {
  return { ...object, metadata: { ...object.metadata, resourceVersion: undefined } }
}

/** An object marked as deleted goes once its grace is over and nothing holds it. */
export function mayVanish(definition: ResourceDefinition, object: ApiObject): boolean {
  if ((object.metadata.finalizers?.length ?? 0) > 0) return false
  if (definition.strategy.mayVanish) return definition.strategy.mayVanish(object)
  return (object.metadata.deletionGracePeriodSeconds ?? 0) === 0
}

function restoreStatus(definition: ResourceDefinition, object: ApiObject, current: ApiObject): void {
  if (!hasStatus(definition)) return
  if (current.status === undefined) delete object.status
  else object.status = current.status
}

/** Upstream: ResetObjectMetaForStatus, and each strategy's PrepareForUpdate of its status. */
function restoreAllButStatus(object: ApiObject, current: ApiObject, kept: Strategy['keptByStatus'] = []): void {
  const { status } = object
  const { metadata } = object
  for (const field of Object.keys(object)) if (field !== 'metadata') delete object[field]
  Object.assign(object, { ...current, metadata })
  if (status === undefined) delete object.status
  else object.status = status
  for (const field of ['finalizers', 'ownerReferences', ...kept] as const) {
    if (current.metadata[field] === undefined) delete metadata[field]
    else Object.assign(metadata, { [field]: current.metadata[field] })
  }
}

function hasNewGeneration(definition: ResourceDefinition, object: ApiObject, current: ApiObject): boolean {
  // A status that is written with the rest is a part of what is wanted.
  const hasOwn = definition.schema === undefined || hasStatus(definition)
  const strip = ({ metadata: _, status, ...rest }: ApiObject) => (hasOwn ? rest : { ...rest, status })
  return !isEqualJson(strip(object), strip(current))
}

function refuseInvalid(
  definition: ResourceDefinition,
  object: ApiObject,
  currentItem: Item,
  context: WriteContext,
): void {
  const seen = (current: ApiObject) => definition.strategy.validatedAgainst?.(current, context) ?? current
  if (causesOf(definition, object, seen(currentItem.object)).length === 0) return
  // An older build stored other defaults: those that the object has got since are no change of its user's.
  const current = currentItem.parse()
  definition.setDefaults(current)
  refuse(definition, object, causesOf(definition, object, seen(current)))
}

function causesOf(definition: ResourceDefinition, object: ApiObject, current: ApiObject | undefined): FieldCause[] {
  const { strategy } = definition
  const causes = [...definition.validate(object, current), ...(strategy.validate?.(object) ?? [])]
  if (!current) return causes
  return [
    ...causes,
    ...(definition.validateUpdate?.(object, current) ?? []),
    ...(strategy.validateUpdate?.(object, current) ?? []),
  ]
}

function refuseInvalidStatus(
  definition: ResourceDefinition,
  object: ApiObject,
  current: ApiObject,
  view: ClusterView,
): void {
  const causes = definition.validateStatusUpdate?.(object, current) ?? []
  refuse(definition, object, [...causes, ...(definition.strategy.validateStatusUpdate?.(object, current, view) ?? [])])
}

function refuse(definition: ResourceDefinition, object: ApiObject, causes: FieldCause[]): void {
  if (causes.length > 0) {
    throw invalid({ ...definition, group: definition.storage.group }, object.metadata.name ?? '', causes)
  }
}
