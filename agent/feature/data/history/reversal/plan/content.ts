import { hostClaimsAnnotation } from '../../../../../../api/object/host-claims.ts'
import { copyJson, isEqualJson, isObject, type JsonObject } from '../../../../../../api/object/json-value.ts'
import { parseExactJson } from '../../../../../../api/object/long-number.ts'
import type { ApiObject } from '../../../../../../api/object/object.ts'
import { type FieldType, typeOfSchema } from '../../../../../../api/patch/field-type.ts'
import { isStoredForm } from '../../../../../../api/resource/conversion.ts'
import { hasStatus, type ResourceDefinition } from '../../../../../../api/resource/definition.ts'
import type { Registry } from '../../../../../../api/resource/registry.ts'
import { schemaFor } from '../../../../../../api/schema/schema.ts'
import { claimsAnnotation as portClaimsAnnotation } from '../../../../../../api/schema/service/port-claims.ts'
import { appliedAnnotation } from '../../diff/shown-object.ts'
import { reasonAnnotations } from '../../model/reason.ts'
import { groupAndResource } from '../../model/stored-object.ts'
import { type Conflict, mapVersions, reverted, untyped, type Versions } from './merge.ts'

export type Path = readonly string[]

/** The definition of a resource such as `deployments.apps`, in its storage version if that is served. */
export function crdOf({ resources }: Registry, qualified: string): ResourceDefinition | undefined {
  const { group, resource } = groupAndResource(qualified)
  const all = resources.filter(
    (one): one is ResourceDefinition => one.resource === resource && one.storage?.group === group,
  )
  return all.find(isStoredForm) ?? all[0]
}

export function typeOf(definition: ResourceDefinition | undefined): FieldType {
  if (definition === undefined) return untyped
  const { group, version, schema = schemaFor(group, version, definition.kind) } = definition.storage
  return schema ? typeOfSchema(schema) : untyped
}

export const annotation = (name: string): Path => ['metadata', 'annotations', name]

const bookkeeping: Path[] = [
  ...['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields'].map((name) => ['metadata', name]),
  // The API server writes these anew for every object that it creates.
  ...[hostClaimsAnnotation, portClaimsAnnotation].map(annotation),
  // Counters, which only go up.
  ...['deployment.kubernetes.io/revision', 'deprecated.daemonset.template.generation'].map(annotation),
]

/** A copy without these fields, and without the maps that become empty. */
export function without(object: ApiObject, paths: readonly Path[]): ApiObject {
  const drop = (from: JsonObject, [name = '', ...rest]: Path) => {
    const inner = from[name]
    if (rest.length === 0) delete from[name]
    else if (isObject(inner)) {
      drop(inner, rest)
      if (Object.keys(inner).length === 0) delete from[name]
    }
  }
  const copy = copyJson(object)
  for (const path of paths) drop(copy, path)
  return copy
}

/** A copy of the object's desired state, without status and the fields that the server maintains. */
export function contentOf(
  object: ApiObject,
  definition: ResourceDefinition | undefined,
  also: readonly Path[] = [],
): ApiObject {
  const status = definition && hasStatus(definition) ? [['status']] : []
  const light = { ...object, metadata: { ...object.metadata, managedFields: undefined } }
  return without(light, [...bookkeeping, ...status, ...also])
}

export function isSameContent(
  a: ApiObject,
  b: ApiObject,
  definition: ResourceDefinition | undefined,
  but?: readonly Path[],
): boolean {
  return isEqualJson(contentOf(a, definition, but), contentOf(b, definition, but))
}

/** These annotations describe the latest change, so they never conflict. */
const neverInConflict = new Set([appliedAnnotation, ...reasonAnnotations].map((name) => annotation(name).join('.')))

/** The current object with one change reverted. The fields in `kept` keep their current values. */
export function revertedObject(
  versions: Versions<ApiObject>,
  definition: ResourceDefinition | undefined,
  kept: readonly Path[] = [],
): { object: ApiObject; conflicts: Conflict[] } {
  const type = typeOf(definition)
  const [before, after] = [versions.before, versions.after].map((one) => contentOf(one, definition, kept))
  const { value, conflicts } = reverted({ before, after, now: versions.now }, type)
  const object = copyJson(value) as ApiObject
  const applied = conflicts.find(({ path }) => path === annotation(appliedAnnotation).join('.'))
  if (applied?.now) object.metadata.annotations![appliedAnnotation] = appliedTakenBack(applied, type)
  return { object, conflicts: conflicts.filter(({ path }) => !neverInConflict.has(path)) }
}

/** Reverts the change in the last applied configuration too, which tells kubectl what to remove at the next apply. */
function appliedTakenBack(texts: Versions, type: FieldType): string {
  try {
    const parsed = mapVersions(texts, (text) => parseExactJson(text as string))
    return `${JSON.stringify(reverted(parsed, type).value)}\n`
  } catch {
    // A version is absent or is not JSON, so kubectl did not write it.
    return texts.now as string
  }
}
