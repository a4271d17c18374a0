import { objectKey, registryPrefix, resourcePrefix } from '../../api/resource/cache/key.ts'
import type { ServedResource } from '../../api/resource/definitions.ts'
import type { Past } from '../../mesh/store/past.ts'
import { rangeBelow } from '../../mesh/store/view-operations.ts'
import type { KeyRange } from '../../mesh/store/view-rows.ts'
import { AdminRefusal } from '../admin/admin-socket.ts'

/** `deployment/web`, with any name that kubectl knows of a kind, as the range of its key; also of kinds that are served no more. */
export function rangesOfObject(resources: readonly ServedResource[], text: string, namespace: string): KeyRange[] {
  const [, kind = '', name = ''] = /^([^/]+)\/([^/]+)$/.exec(text) ?? []
  if (name === '') throw new AdminRefusal(`${text}: name an object as in deployment/web`)
  const found = resources.find((resource) => resource.storage !== undefined && isCalled(resource, kind.toLowerCase()))
  if (found?.storage) {
    const key = objectKey({ ...found, group: found.storage.group }, found.namespaced ? namespace : '', name)
    return [{ from: key, to: key }]
  }
  const dot = kind.indexOf('.')
  if (dot < 0) throw new AdminRefusal(`no kind is called ${kind}: kubectl api-resources shows them`)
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

/** All that is, or was, in a namespace, and itself. */
export async function rangesOfNamespace(past: Pick<Past, 'prefixesBelow'>, namespace: string): Promise<KeyRange[]> {
  const own = `${resourcePrefix({ group: '', resource: 'namespaces' })}${namespace}`
  const prefixes = await past.prefixesBelow(registryPrefix, 2)
  return [{ from: own, to: own }, ...prefixes.map((prefix) => rangeBelow(`${prefix}${namespace}/`))]
}

/** All objects, a kind at a time. */
export async function rangesOfCluster(past: Pick<Past, 'prefixesBelow'>): Promise<KeyRange[]> {
  return (await past.prefixesBelow(registryPrefix, 2)).map(rangeBelow)
}
