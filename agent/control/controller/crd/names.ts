import type {
  CustomResourceDefinition,
  CustomResourceDefinitionNames,
} from '../../../../api/schema/generated/types/apiextensions-v1.ts'
import { nameOf } from '../../object/meta.ts'

/** A CRD's accepted names, and the conflict that prevents accepting the others. */
interface Accepted {
  names: CustomResourceDefinitionNames
  conflict?: { reason: string; message: string }
}

/**
 * The names that do not conflict with other CRDs of the group. A name stays with the CRD that has it.
 * Source: k8s.io/apiextensions-apiserver/pkg/controller/status/naming_controller.go.
 */
export function acceptedNames(
  definition: CustomResourceDefinition,
  all: readonly CustomResourceDefinition[],
): Accepted {
  const { group, names: asked } = definition.spec
  const resources = new Set<string>()
  const kinds = new Set<string>()
  for (const other of all) {
    const names = other.status?.acceptedNames
    if (other.spec.group !== group || nameOf(other) === nameOf(definition) || !names) continue
    for (const name of [names.plural, names.singular, ...(names.shortNames ?? [])]) if (name) resources.add(name)
    for (const name of [names.kind, names.listKind]) if (name) kinds.add(name)
  }
  const had = definition.status?.acceptedNames ?? { plural: '', kind: '' }
  const names: CustomResourceDefinitionNames = { ...had }
  let conflict: Accepted['conflict']
  const refuse = (reason: string, taken: string[]) => {
    const texts = taken.map((name) => `${JSON.stringify(name)} is already in use`)
    conflict = { reason, message: texts.length === 1 ? texts[0]! : `[${texts.join(', ')}]` }
  }
  const take = (field: 'plural' | 'singular' | 'kind' | 'listKind', used: Set<string>, reason: string) => {
    const name = asked[field]
    if (name !== undefined && name !== had[field] && used.has(name)) refuse(reason, [name])
    else if (name !== undefined) names[field] = name
  }
  take('plural', resources, 'PluralConflict')
  take('singular', resources, 'SingularConflict')
  const taken = (asked.shortNames ?? []).filter((name) => !had.shortNames?.includes(name) && resources.has(name))
  if (taken.length > 0) refuse('ShortNamesConflict', taken)
  else if (asked.shortNames) names.shortNames = asked.shortNames
  else delete names.shortNames
  take('kind', kinds, 'KindConflict')
  take('listKind', kinds, 'ListKindConflict')
  if (asked.categories) names.categories = asked.categories
  else delete names.categories
  return { names, conflict }
}
