import { type Entry, type Revision, StoreError } from '../../../mesh/store/store.ts'
import { badRequest, expired, expiredPage, invalid } from '../../object/status.ts'
import { DerivedLeases } from '../cache/derived-leases.ts'
import { Item } from '../cache/item.ts'
import { parseKey } from '../cache/key.ts'
import { leasesPrefix, livenessKey } from '../cache/liveness-record.ts'
import type { ResourceDefinition } from '../definition.ts'
import type { Registry } from '../registry.ts'
import type { ItemFilter } from '../selection/filter.ts'
import type { Yielder } from '../yielder.ts'
import { type OnStaleRead, readNewest } from './newest.ts'
import { mayReadPast } from './past-access.ts'
import { filterOf, selected } from './selected.ts'

/** The query of a list request, as the API names its parts. */
export interface ListQuery {
  namespace: string
  /** Only this object (watch of a single object). */
  name?: string
  labelSelector?: string
  fieldSelector?: string
  limit?: number
  continue?: string
  resourceVersion?: string
  resourceVersionMatch?: string
}

export interface ListResult {
  items: Item[]
  revision: Revision
  continue?: string
  remainingItemCount?: number
}

/** Throws BadRequest for a resourceVersion that is not a number. */
export function parseRevision(text: string | undefined): Revision | undefined {
  if (text === undefined || text === '') return undefined
  if (!/^\d{1,20}$/.test(text) || BigInt(text) >= 2n ** 64n) {
    const why = `strconv.ParseUint: parsing "${text}": invalid syntax`
    throw badRequest(`invalid resource version: resourceVersion: Invalid value: "${text}": ${why}`)
  }
  return Number(text)
}

/** Who lists. */
interface Lister {
  warnBehind: OnStaleRead
  seat?: Yielder
}

/** Revision semantics: https://kubernetes.io/docs/reference/using-api/api-concepts/#semantics-for-get-and-list */
export async function listObjects(
  registry: Registry,
  definition: ResourceDefinition,
  query: ListQuery,
  lister?: Lister,
): Promise<ListResult> {
  const behind = lister?.warnBehind
  const filter = filterOf(query, definition)
  const revision = parseRevision(query.resourceVersion)
  refuseBadMatch(query, revision)
  if (query.continue) {
    if (revision !== undefined && revision !== 0) {
      throw badRequest('specifying resource version is not allowed when using continue')
    }
    const { start, revision: then } = parseContinue(query.continue)
    if (!start.startsWith(registry.cacheOf(definition).prefix))
      throw badRequest('continue key is not valid: it belongs to another resource')
    if (then > 0) return await listAt(registry, definition, query, filter, then, start)
    await readNewest(registry, behind)
    return await pageOfNow(registry, definition, query, filter, lister, start)
  }
  if (query.resourceVersionMatch === 'Exact' && revision !== undefined) {
    await registry.cache.waitFor(revision)
    return await listAt(registry, definition, query, filter, revision)
  }
  if (revision === undefined) await readNewest(registry, behind)
  else await registry.cache.waitFor(revision)
  return await pageOfNow(registry, definition, query, filter, lister)
}

async function pageOfNow(
  registry: Registry,
  definition: ResourceDefinition,
  query: ListQuery,
  filter: ItemFilter,
  lister: Lister | undefined,
  from?: string,
): Promise<ListResult> {
  const { revision } = registry.cache
  registry.cacheOf(definition).listedAt = revision
  return page(await listCached(registry, definition, filter, from, lister), revision, query)
}

/** The matching items of the cache, as new as it is when this is called. */
function listCached(
  registry: Registry,
  definition: ResourceDefinition,
  filter: ItemFilter,
  from?: string,
  lister?: Lister,
): Item[] | Promise<Item[]> {
  const cache = registry.cacheOf(definition)
  if (filter.name !== undefined && (filter.namespace !== '' || !definition.namespaced)) {
    const item = cache.get(registry.keyOf(definition, filter.namespace, filter.name))
    return item ? selected([item], definition, filter) : []
  }
  const items = cache.list(filter.namespace, from)
  if (filter.matchesAll && filter.name === undefined) return items
  return selected(items, definition, filter, lister?.seat)
}

function page(items: Item[], revision: Revision, query: ListQuery): ListResult {
  const { limit } = query
  if (!limit || items.length <= limit) return { items, revision }
  const isSelecting = Boolean(query.labelSelector || query.fieldSelector)
  return {
    items: items.slice(0, limit),
    revision,
    continue: formatContinue(revision, items[limit]!.key),
    remainingItemCount: isSelecting ? undefined : items.length - limit,
  }
}

/** The state of then, from the cache when nothing of this resource changed since. */
async function listAt(
  registry: Registry,
  definition: ResourceDefinition,
  query: ListQuery,
  filter: ItemFilter,
  revision: Revision,
  from?: string,
): Promise<ListResult> {
  const cache = registry.cacheOf(definition)
  const { ring } = cache
  const tooOld = () => (from === undefined ? expired(tooOldList) : expiredPage(formatContinue(newestRevision, from)))
  const isTooOld = revision < registry.cache.compactionWindow || registry.cache.isForeign(revision)
  // Tokens end in time though nothing changed: clients count on it, and Kubernetes' own tests wait for it.
  if (isTooOld && from !== undefined) throw tooOld()
  if (registry.cache.revision >= revision && ring.sequenceAfter(revision) === ring.end) {
    return page(await listCached(registry, definition, filter, from), revision, query)
  }
  if (isTooOld) throw tooOld()
  if (!mayReadPast(cache, filter, revision)) throw tooOld()
  const below = query.namespace === '' ? cache.prefix : `${cache.prefix}${query.namespace}/`
  const items: Item[] = []
  const limit = query.limit || Number.POSITIVE_INFINITY
  let next: string | undefined = from ?? below
  try {
    const record = cache.prefix === leasesPrefix ? await registry.store.get(livenessKey, revision) : undefined
    while (next !== undefined && items.length <= limit) {
      const listing = await registry.store.list(below, { from: next, at: revision, limit: 500 })
      const leases = new DerivedLeases(record && [record, ...listing.entries])
      const served = listing.entries.map((entry) => itemOf({ ...entry, ...leases.served(entry) }))
      items.push(...(await selected(served, definition, filter)))
      next = listing.next
    }
  } catch (error) {
    if (!(error instanceof StoreError) || error.code !== 'Compacted') throw error
    throw tooOld()
  }
  const result = page(items, revision, query)
  if (next !== undefined) result.remainingItemCount = undefined
  return result
}

function itemOf({ key, value, revision }: Entry): Item {
  const { namespace, name } = parseKey(key)!
  return new Item(key, namespace, name, value, revision)
}

const tooOldList = 'The resourceVersion for the provided list is too old.'
/** In a continue token: go on from there with what is now. Upstream: pkg/storage/etcd3/errors.go. */
const newestRevision = -1

function formatContinue(revision: Revision, start: string): string {
  return Buffer.from(JSON.stringify({ v: 'meta.k8s.io/v1', rv: revision, start })).toString('base64url')
}

function parseContinue(text: string): { revision: Revision; start: string } {
  try {
    const { v, rv, start } = JSON.parse(Buffer.from(text, 'base64url').toString()) as Record<string, unknown>
    if (v === 'meta.k8s.io/v1' && Number.isSafeInteger(rv) && rv !== 0 && typeof start === 'string')
      return { revision: rv as number, start }
  } catch {
    // Not our token: answered below like every other token that does not fit.
  }
  throw badRequest('continue key is not valid')
}

function refuseBadMatch(query: ListQuery, revision: Revision | undefined): void {
  const { resourceVersionMatch: match } = query
  if (!match) return
  const problem = (message: string, reason = 'FieldValueForbidden') =>
    invalid({ group: 'meta.k8s.io', resource: 'listoptions', kind: 'ListOptions' }, '', [
      { reason, message, field: 'resourceVersionMatch' },
    ])
  if (match !== 'Exact' && match !== 'NotOlderThan') {
    throw problem(
      `Unsupported value: "${match}": supported values: "Exact", "NotOlderThan", ""`,
      'FieldValueNotSupported',
    )
  }
  if (query.continue) throw problem('Forbidden: resourceVersionMatch is forbidden for continue')
  if (revision === undefined)
    throw problem('Forbidden: resourceVersionMatch is forbidden unless resourceVersion is provided')
  if (match === 'Exact' && revision === 0)
    throw problem('Forbidden: resourceVersionMatch "exact" is forbidden for resourceVersion "0"')
}
