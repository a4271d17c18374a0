import { copyJson, type JsonObject } from '../object/json-value.ts'
import type { CustomResourceDefinition } from '../schema/generated/types/apiextensions-v1.ts'
import { type Field, type Schema, type StructuralShape, schemaOf } from '../schema/schema.ts'
import type { JsonSchema } from '../schema/validation/structural/schema.ts'
import { conformCustom } from './prune.ts'

/** Reads the currently stored CRD on each call. */
export type ReadCrd = () => CustomResourceDefinition

/** Fields of a schema that hold texts for people, which are most of its bytes. */
const forPeople = new Set(['description', 'title', 'example', 'externalDocs'])
const schemaMaps = new Set(['properties', 'patternProperties', 'definitions'])

/** A copy for machines. */
function undocumented(schema: JsonSchema): JsonSchema {
  const made: JsonObject = {}
  for (const [name, value] of Object.entries(schema)) {
    if (forPeople.has(name)) continue
    if (schemaMaps.has(name)) {
      const inner = Object.entries(value as Record<string, JsonSchema>)
      made[name] = Object.fromEntries(inner.map(([key, one]) => [key, undocumented(one)]))
    } else if (Array.isArray(value) && ['allOf', 'anyOf', 'oneOf'].includes(name)) made[name] = value.map(undocumented)
    else if (['items', 'not', 'additionalProperties'].includes(name) && typeof value === 'object') {
      made[name] = undocumented(value as JsonSchema)
    } else made[name] = value
  }
  return made as JsonSchema
}

class VersionShape implements StructuralShape {
  #root: JsonSchema | undefined

  constructor(
    private readonly read: ReadCrd,
    private readonly version: string,
  ) {}

  /** Made when the first object comes: of most definitions of a platform none ever does. */
  get root(): JsonSchema {
    this.#root ??= undocumented(this.documented())
    return this.#root
  }

  documented(): JsonSchema {
    const version = this.read().spec.versions.find(({ name }) => name === this.version)
    return copyJson(
      version?.schema?.openAPIV3Schema ?? { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    )
  }

  conform(value: JsonObject, isSparse: boolean) {
    return conformCustom(value, this.root, isSparse)
  }
}

const none: ReadonlyMap<string, Field> = new Map()

/** Of the objects of one version. */
export function versionSchema(read: ReadCrd, group: string, version: string, kind: string): Schema {
  const structural = new VersionShape(read, version)
  const file = `${group}/${version}`
  return { name: kind, file, isKind: true, form: undefined, atomic: false, fields: [], properties: none, structural }
}

/** Of a list of them. */
export function listSchema(item: Schema): Schema {
  const plain = { number: 0, inline: false, pointer: false, omitempty: true, required: false, type: 'message' } as const
  const none = { listType: undefined, listMapKeys: [], atomic: false, default: undefined, goType: '' } as const
  const rest = { ...plain, ...none, patchStrategy: undefined, patchMergeKey: undefined }
  const metadata = {
    ...rest,
    json: 'metadata',
    proto: 'metadata',
    shape: 'single',
    schema: schemaOf('meta-v1', 'ListMeta'),
  }
  const items = { ...rest, json: 'items', proto: 'items', shape: 'list', schema: item, required: true }
  const properties = new Map([metadata, items].map((field) => [field.json, field as Field]))
  return { ...item, name: `${item.name}List`, structural: undefined, properties }
}
