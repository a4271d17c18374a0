import type { CustomResourceDefinition } from '../../../api/schema/generated/types/apiextensions-v1.ts'
import { resourcesServed } from '../../../api/schema/resource.ts'
import type { ApiObject } from './meta.ts'
import type { ResourceRef } from './types.ts'

/** What is left in a namespace, by resource. */
export type NamespaceContent = { ref: ResourceRef; objects: readonly ApiObject[] }[]

/** Served twice: the same objects are seen under another name. */
const mirrored = new Set(['events.k8s.io/events'])

/**
 * One reference for each built-in resource that supports list, watch and delete. Namespace deletion and garbage
 * collection cover these resources.
 */
export function deletableResources(): ResourceRef[] {
  const seen = new Set<string>()
  const refs: ResourceRef[] = []
  for (const { group, version, resource, kind, namespaced, verbs } of resourcesServed()) {
    const name = `${group}/${resource}`
    const isDeletable = ['list', 'watch', 'delete'].every((verb) => verbs.includes(verb))
    if (!isDeletable || seen.has(name) || mirrored.has(name)) continue
    seen.add(name)
    refs.push({ group, version, resource, kind, namespaced })
  }
  return refs
}

/** The resource of a CRD in its storage version; undefined while the CRD is not served. */
export function customResource({ spec, status }: CustomResourceDefinition): ResourceRef | undefined {
  const isServed = status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True')
  if (!isServed) return undefined
  const version =
    spec?.versions?.find(({ storage, served }) => storage && served) ?? spec?.versions?.find((v) => v.served)
  if (!spec || !version) return undefined
  const { group, names, scope } = spec
  return {
    group,
    version: version.name,
    resource: names.plural,
    kind: names.kind,
    namespaced: scope === 'Namespaced',
  }
}
