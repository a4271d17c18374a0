import { ApiError } from '../../../../../api/object/api-error.ts'
import { objectKey, registryPrefix, resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import type { ServedResource } from '../../../../../api/resource/definitions.ts'
import { parseLabelSelector } from '../../../../../api/resource/selection/label-selector.ts'
import { matchesLabels } from '../../../../../api/resource/selection/selector.ts'
import type { TransactionHistory } from '../../../../../mesh/store/replicated/transaction-history.ts'
import { rangeBelow } from '../../../../../mesh/store/view/operations.ts'
import type { KeyRange } from '../../../../../mesh/store/view/rows.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import type { Scope } from '../shared/kinds.ts'
import type { QueryContext } from './query-context.ts'

const maxObjects = 1000

/** Undefined: the whole cluster. Throws AdminRefusal, and ApiError 403 for a named object that may not be read. */
export async function rangesOf(inquiry: QueryContext, scope: Scope): Promise<KeyRange[] | undefined> {
  const { objects = [], namespace, selector } = scope
  if (namespace !== undefined && !/^[a-z0-9-]{1,63}$/.test(namespace)) {
    throw new AdminRefusal(`namespace "${namespace}": expected lower-case letters, digits and '-'`)
  }
  if (objects.length > maxObjects)
    throw new AdminRefusal(`${objects.length} objects are named, and the limit is ${maxObjects}`)
  if (objects.length > 0) {
    if (selector !== undefined) throw new AdminRefusal('name objects, or select them by labels')
    return objects.flatMap((object) => {
      const ranges = rangesOfObject(inquiry.registry, object, namespace ?? 'default')
      inquiry.rights.name(ranges.map(({ from }) => from))
      return ranges
    })
  }
  if (selector !== undefined) return selectedRanges(inquiry, selector, namespace)
  return namespace === undefined ? undefined : rangesOfNamespace(inquiry.past, namespace)
}

/** Throws AdminRefusal if the history has nothing about the named scope, which usually means a typo. */
export async function assertKnown({ store, past, rights }: QueryContext, scope: Scope, ranges?: readonly KeyRange[]) {
  if (ranges?.length === 0) throw new AdminRefusal(`no object has labels that match ${scope.selector}`)
  // A user without cluster-wide access must not learn which namespaces existed.
  if (ranges === undefined || !(rights.seesAll || scope.objects?.length)) return
  for (const range of ranges) {
    const [newest] = await past.before(store.revision + 1, 1, [range])
    if (newest && (await rights.mayRead(range.from, newest.revision))) return
  }
  throw neverExisted(scope)
}

export function neverExisted({ objects = [], namespace }: Scope): AdminRefusal {
  const place = `namespace ${namespace ?? 'default'}`
  const what = objects.length > 0 ? `${objects.join(', ')} in ${place}` : place
  return new AdminRefusal(`${what}: never existed, or has not changed within the retained history`)
}

/** The key range for `deployment/web`. Accepts any name that kubectl knows for a kind, and kinds no longer served. */
function rangesOfObject(registry: QueryContext['registry'], text: string, namespace: string): KeyRange[] {
  const [, kind = '', name = ''] = /^([^/]+)\/([^/]+)$/.exec(text) ?? []
  if (name === '') throw new AdminRefusal(`${text}: name an object as in deployment/web`)
  const called = registry.resources.filter((one) => one.storage !== undefined && isCalled(one, kind.toLowerCase()))
  // Traefik's kinds are served in two groups. Without a group, the name means the former one only if the object is there.
  const found =
    called.find((one) => one.group !== 'traefik.containo.us' || registry.view().get(one, namespace, name)) ?? called[0]
  if (found?.storage) {
    const key = objectKey({ ...found, group: found.storage.group }, found.namespaced ? namespace : '', name)
    return [{ from: key, to: key }]
  }
  const dot = kind.indexOf('.')
  if (dot < 0) throw new AdminRefusal(`unknown kind ${kind}: see kubectl api-resources`)
  const resource = { group: kind.slice(dot + 1), resource: kind.slice(0, dot) }
  return [namespace, ''].map((each) => {
    const key = objectKey(resource, each, name)
    return { from: key, to: key }
  })
}

function isCalled({ resource, singular, shortNames, kind, group }: ServedResource, word: string): boolean {
  const names = [resource, singular, kind.toLowerCase(), ...shortNames]
  return names.some((name) => word === name || word === `${name}.${group}`)
}

/** The key ranges of a namespace and of everything that is or was in it. */
export async function rangesOfNamespace(
  past: Pick<TransactionHistory, 'prefixesBelow'>,
  namespace: string,
): Promise<KeyRange[]> {
  const own = `${resourcePrefix({ group: '', resource: 'namespaces' })}${namespace}`
  const prefixes = await past.prefixesBelow(registryPrefix, 2)
  return [{ from: own, to: own }, ...prefixes.map((prefix) => rangeBelow(`${prefix}${namespace}/`))]
}

/** The key ranges of all objects, one for each kind. */
export async function rangesOfCluster(past: Pick<TransactionHistory, 'prefixesBelow'>): Promise<KeyRange[]> {
  return (await past.prefixesBelow(registryPrefix, 2)).map(rangeBelow)
}

/** The keys of the objects that match the selector now. */
async function selectedRanges(
  { registry, rights, store }: QueryContext,
  selector: string,
  namespace: string | undefined,
): Promise<KeyRange[]> {
  const requirements = requirementsIn(selector)
  const keys = new Set<string>()
  for (const resource of registry.resources) {
    if (resource.storage === undefined || (namespace !== undefined && !resource.namespaced)) continue
    for (const { key, object } of registry.cacheOf(resource).list(namespace)) {
      if (matchesLabels(requirements, object.metadata.labels) && (await rights.mayRead(key, store.revision)))
        keys.add(key)
      if (keys.size > maxObjects)
        throw new AdminRefusal(`more than ${maxObjects} objects match: select fewer, or name a namespace`)
    }
    // Yields to the event loop, since there may be many objects.
    await new Promise(setImmediate)
  }
  return [...keys].map((key) => ({ from: key, to: key }))
}

function requirementsIn(selector: string) {
  try {
    return parseLabelSelector(selector)
  } catch (error) {
    if (error instanceof ApiError) throw new AdminRefusal(`-l ${selector}: ${error.message}`)
    throw error
  }
}
