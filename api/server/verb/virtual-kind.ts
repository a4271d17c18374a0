import { listSchema, versionSchema } from '../../custom/version-schema.ts'
import type { CustomResourceDefinition } from '../../schema/generated/types/apiextensions-v1.ts'
import type { JsonSchema } from '../../schema/validation/structural/schema.ts'
import type { VirtualResource } from './virtual.ts'

/** A cluster-scoped kind of version v1 that handles its own requests, for `Registry.define`. */
export function virtualKind(
  group: string,
  kind: string,
  openAPIV3Schema: JsonSchema,
  handling: Pick<VirtualResource, 'verbs' | 'answer'>,
): VirtualResource {
  const definition = { spec: { versions: [{ name: 'v1', schema: { openAPIV3Schema } }] } } as CustomResourceDefinition
  const schema = versionSchema(() => definition, group, 'v1', kind)
  const singular = kind.toLowerCase()
  return {
    group,
    version: 'v1',
    resource: `${singular}s`,
    singular,
    kind,
    namespaced: false,
    shortNames: [],
    categories: [],
    subresources: [],
    schema,
    listSchema: listSchema(schema),
    ...handling,
  }
}
