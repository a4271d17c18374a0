/** Ways into a value: `a.b[0].?c`. Upstream: interpreter/attributes.go of cel-go, whose costs these are. */
import { isNumber } from '../value/compare.ts'
import { CelError, CelMap, List, none, Optional, Uint, type Value } from '../value/value.ts'
import type { Frame, Run } from './frame.ts'

export interface Qualifier {
  key: Run
  isOptional: boolean
}

export interface Attribute {
  root: Run
  /** What it costs beside its steps, unless it is but the start of a longer way. */
  base: number
  steps: Qualifier[]
}

export function withStep(attribute: Attribute, step: Qualifier): Attribute {
  return { ...attribute, steps: [...attribute.steps, step] }
}

/** Without its base cost. */
export function resolver({ root, steps }: Attribute): Run {
  if (steps.length === 0) return root
  return (frame) => follow(frame, root(frame), steps)
}

export function attributeRun(attribute: Attribute): Run {
  const { base } = attribute
  const resolve = resolver(attribute)
  if (base === 0) return resolve
  return (frame) => {
    frame.spend(base)
    return resolve(frame)
  }
}

function follow(frame: Frame, from: Value, steps: readonly Qualifier[]): Value {
  let value = from
  let isOptional = false
  if (value instanceof Optional) {
    if (value.value === undefined) return value
    value = value.value
    isOptional = true
  }
  if (value instanceof CelError) return value
  for (const step of steps) {
    const key = step.key(frame)
    if (key instanceof CelError) return key
    isOptional ||= step.isOptional
    const found = lookUp(value, key)
    if (found === undefined && isOptional) return none
    frame.spend(1)
    if (found === undefined) return missing(value, key)
    if (found instanceof CelError) return found
    value = found
  }
  return isOptional ? new Optional(value) : value
}

const shown = (key: Value) => String(key instanceof Uint ? key.value : key)

function missing(value: Value, key: Value): CelError {
  return new CelError(`${value instanceof List ? 'index out of bounds' : 'no such key'}: ${shown(key)}`)
}

/** Undefined: it is not there. */
function lookUp(value: Value, key: Value): Value | undefined {
  if (value instanceof CelMap) return value.get(key)
  if (!(value instanceof List)) return undefined
  if (!isNumber(key)) return new CelError(`unsupported index type '${typeof key}' in list`)
  const index = Number(key instanceof Uint ? key.value : key)
  if (!Number.isInteger(index)) return new CelError(`unsupported index value ${index} in list`)
  return index >= 0 && index < value.size ? value.at(index) : undefined
}

/** has(): whether the last step finds something. */
export function presence(operand: Run, field: string): Run {
  return (frame) => {
    const from = operand(frame)
    if (from instanceof CelError) return from
    const value = from instanceof Optional ? from.value : from
    if (value === undefined) return false
    frame.spend(1)
    const found = lookUp(value, field)
    return found instanceof CelError ? found : found !== undefined
  }
}
