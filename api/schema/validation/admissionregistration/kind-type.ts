/** What expressions see of objects of built-in kinds. Upstream: pkg/cel/common/schemas.go of k8s.io/apiserver. */

import {
  boolType,
  bytesType,
  type CelType,
  doubleType,
  dynType,
  intType,
  listType,
  mapType,
  stringType,
  structType,
  timestampType,
} from '../../cel/type.ts'
import type { Field, Schema, SpecialForm } from '../../schema.ts'
import { writtenName } from '../structural/cel-type.ts'

const scalars: Record<Exclude<Field['type'], 'message'>, CelType> = {
  string: stringType,
  bytes: bytesType,
  bool: boolType,
  double: doubleType,
  float: doubleType,
  int32: intType,
  int64: intType,
  uint32: intType,
  uint64: intType,
}

/** What has neither fields nor a type of its own may be anything. */
const forms: Partial<Record<SpecialForm, CelType>> = {
  time: timestampType,
  microTime: timestampType,
  duration: stringType,
  quantity: stringType,
  stringList: listType(stringType),
}

const known = new WeakMap<Schema, CelType>()

export function kindType(schema: Schema): CelType {
  const type = known.get(schema)
  if (type) return type
  if (schema.form) return forms[schema.form] ?? dynType
  const fields = new Map<string, CelType>()
  const made = structType(schema.name, fields)
  // Before its fields: one of them may be of the same type.
  known.set(schema, made)
  if (schema.isKind) for (const name of ['kind', 'apiVersion']) fields.set(name, stringType)
  for (const [name, field] of schema.properties) {
    const written = writtenName(name)
    if (written !== undefined) fields.set(written, fieldType(field))
  }
  return made
}

function fieldType({ type, schema, shape }: Field): CelType {
  const one = type === 'message' ? kindType(schema!) : scalars[type]
  if (shape === 'single') return one
  return shape === 'list' ? listType(one) : mapType(stringType, one)
}
