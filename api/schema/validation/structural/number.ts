/** Bounds of numbers in schemas, as upstream holds values to them: numberValidator of k8s.io/kube-openapi. */

import type { JsonSchema } from './schema.ts'
import { invalid, type SchemaError } from './schema-error.ts'

const integerLimits: Record<string, number> = { int32: 2 ** 31, int64: 2 ** 63 }
const maxFloat32 = 3.4028235677973366e38

export function numberErrors(value: number, schema: JsonSchema, at: string): SchemaError[] {
  const { multipleOf, minimum, maximum, exclusiveMinimum = false, exclusiveMaximum = false } = schema
  const faults: SchemaError[] = []
  /** Bounds that no value of the type could have are told of, and hold all the same. */
  const checkRange = (number: number, what: string) => {
    const isWithin = fitsType(number, schema)
    if (!isWithin) faults.push(invalid('', '', `${what} value must be of ${typeName(schema)} in ${at}`))
    return isWithin
  }
  const add = (detail: string) => faults.push(invalid(at, value, `${at} in body should be ${detail}`))
  checkRange(value, 'Checked')
  // A whole number is compared with the whole part of its bounds. One that was stored may be a LongNumber.
  const boundOf = (stored: number, what: string) => {
    const bound = Number(stored)
    return checkRange(bound, what) && Number.isInteger(value) ? Math.trunc(bound) : bound
  }
  if (multipleOf !== undefined) {
    const factor = boundOf(multipleOf, 'MultipleOf')
    if (factor <= 0) {
      faults.push(invalid(at, factor, `factor MultipleOf declared for ${at} must be positive: ${factor}`))
    } else if (!isMultiple(value, factor)) add(`a multiple of ${factor}`)
  }
  if (maximum !== undefined) {
    const bound = boundOf(maximum, 'Maximum boundary')
    if (exclusiveMaximum ? value >= bound : value > bound) {
      add(`less than ${exclusiveMaximum ? '' : 'or equal to '}${bound}`)
    }
  }
  if (minimum !== undefined) {
    const bound = boundOf(minimum, 'Minimum boundary')
    if (exclusiveMinimum ? value <= bound : value < bound) {
      add(`greater than ${exclusiveMinimum ? '' : 'or equal to '}${bound}`)
    }
  }
  return faults
}

function isMultiple(value: number, factor: number): boolean {
  const times = factor < 1 ? (1 / factor) * value : value / factor
  return Math.abs(times - Math.round(times)) <= 1e-9 * Math.max(1, Math.abs(times))
}

/** The format counts only where it belongs to the type. */
function formatOf({ type, format = '' }: JsonSchema): string {
  const known = type === 'integer' ? ['int32', 'int64'] : type === 'number' ? ['float', 'double'] : []
  return known.includes(format) ? format : ''
}

function fitsType(value: number, schema: JsonSchema): boolean {
  const format = formatOf(schema)
  if (schema.type === 'integer') {
    const limit = integerLimits[format || 'int64']!
    return Number.isInteger(value) && value >= -limit && value < limit
  }
  return format !== 'float' || Math.abs(value) <= maxFloat32
}

function typeName(schema: JsonSchema): string {
  const format = formatOf(schema)
  return `type ${schema.type} ${format === '' ? '(default format)' : `with format ${format}`}`
}
