/** What the rules of a schema say of a value. Upstream: pkg/apiserver/schema/cel/validation.go of k8s.io/apiextensions-apiserver. */
import { isEqualJson, isObject, type JsonObject } from '../../../object/json-value.ts'
import type { FieldCause } from '../../../object/status.ts'
import { CelError, none, Optional, type Value } from '../../cel/value/value.ts'
import type { ValidationRule } from '../../generated/types/apiextensions-v1.ts'
import { FieldErrors, omitted } from '../rule/field-error.ts'
import type { JsonSchema } from '../structural/schema.ts'
import type { CompiledRule, RuleTree } from './compiled.ts'

/** For all rules of an object together. */
const objectBudget = 10_000_000
const maxMessageBytes = 5 * 1024

const compiled = new WeakMap<JsonSchema, RuleTree | 'none'>()

/**
 * `current`: as it was; undefined when it is created. `path`: '' for a whole object. What a rule refuses and did not
 * change may stay, unless the rule looks at what was before.
 */
export function validateByRules(schema: JsonSchema, value: unknown, current: unknown, path: string): FieldCause[] {
  let tree = compiled.get(schema)
  if (!tree) {
    // Only who has a schema with rules pays for the start of what runs them.
    const { compileRules } = require('./compiled.ts') as typeof import('./compiled.ts')
    tree = compileRules(schema, schema, true, new Map()) ?? 'none'
    compiled.set(schema, tree)
  }
  if (tree === 'none') return []
  const errors = new FieldErrors()
  const before = current === undefined ? {} : { nearest: undefined, own: { value, old: current } }
  new Check(errors).value(tree, value, current, path, before)
  return errors.causes
}

interface Pair {
  value: unknown
  old: unknown
}

/** Where this value was before, and what is known of the one that it is in. */
interface Before {
  own?: Pair
  nearest?: Pair
}

const isUnchanged = (pair: Pair | undefined) => pair !== undefined && isEqualJson(pair.value, pair.old)

function beforeOfField(before: Before, value: JsonObject, name: string): Before {
  const { own, nearest } = before
  if (!own) return before
  if (!nearest && (name === 'apiVersion' || name === 'kind')) return {}
  const old = isObject(own.old) && Object.hasOwn(own.old, name) ? own.old[name] : undefined
  return { own: old === undefined ? undefined : { value: value[name], old }, nearest: own }
}

const outOfBudget = 'validation failed due to running out of cost budget, no further validation rules will be run'

/** Ends all: nothing more is looked at. */
class OutOfBudget extends Error {}

/** The root has no name: upstream's empty path says so. */
const nameOf = (path: string) => path || '<nil>'

class Check {
  private left = objectBudget
  private readonly errors: FieldErrors

  constructor(errors: FieldErrors) {
    this.errors = errors
  }

  value(tree: RuleTree, value: unknown, old: unknown, path: string, before: Before): void {
    try {
      this.whole(tree, value, old, path, before)
    } catch (error) {
      if (!(error instanceof OutOfBudget)) throw error
    }
  }

  private whole(tree: RuleTree, value: unknown, old: unknown, path: string, before: Before): void {
    if (value === null || value === undefined) return
    this.own(tree, value, old, path, before)
    for (const part of tree.allOf) this.whole(part, value, old, path, { nearest: before.nearest })
    if (Array.isArray(value)) this.list(tree, value, old, path, before)
    else if (isObject(value)) this.fields(tree, value, old, path, before)
  }

  private list({ items, schema }: RuleTree, list: unknown[], old: unknown, path: string, before: Before): void {
    if (!items) return
    const known = oldItems(schema, old)
    for (const [i, item] of list.entries()) {
      const its = known(item)
      const next = before.own
        ? { own: its === undefined ? undefined : { value: item, old: its }, nearest: before.own }
        : before
      this.whole(items, item, its, `${path}[${i}]`, next)
    }
  }

  private fields(tree: RuleTree, value: JsonObject, old: unknown, path: string, before: Before): void {
    const { values, properties } = tree
    if (!values && properties.size === 0) return
    for (const [name, field] of Object.entries(value)) {
      const its = isObject(old) && Object.hasOwn(old, name) ? old[name] : undefined
      const next = beforeOfField(before, value, name)
      if (values) this.whole(values, field, its, `${path}[${name}]`, next)
      const property = properties.get(name)
      if (property) this.whole(property, field, its, path === '' ? name : `${path}.${name}`, next)
    }
  }

  private stop(path: string, value: unknown, detail: string): never {
    this.errors.invalid(nameOf(path), value, detail)
    throw new OutOfBudget()
  }

  private own(tree: RuleTree, value: unknown, old: unknown, path: string, before: Before): void {
    if (tree.rules.length === 0) return
    const { type = '' } = tree.schema
    if (this.left <= 0) this.stop(path, type, outOfBudget)
    const self = tree.read(value)
    const oldSelf = old === undefined || old === null ? undefined : tree.read(old)
    for (const one of tree.rules) {
      const { rule, program, usesOld } = one
      if ('error' in program) {
        this.errors.invalid(nameOf(path), type, `rule compile error: ${program.error}`)
        continue
      }
      const isOptional = rule.optionalOldSelf === true
      if (usesOld && oldSelf === undefined && !isOptional) continue
      const variables: Record<string, Value> = { self }
      if (isOptional) variables.oldSelf = oldSelf === undefined ? none : new Optional(oldSelf)
      else if (oldSelf !== undefined) variables.oldSelf = oldSelf
      const { value: result, cost, isExceeded } = program.evaluate(variables)
      if (cost > this.left) this.stop(path, type, outOfBudget)
      this.left -= cost
      if (result === true) continue
      if (result instanceof CelError) {
        const why = whyFailed(result, textOf(rule))
        if (isExceeded) this.stop(path, type, why)
        this.errors.invalid(nameOf(path), type, why)
        continue
      }
      const at = path + (rule.fieldPath ?? '')
      const where = nameOf(path === '' ? at.replace(/^\./, '') : at)
      const detail = this.message(one, variables, where, type) ?? messageOf(rule)
      if (!usesOld && isUnchanged(before.own ?? before.nearest)) continue
      report(this.errors, where, type === 'object' || type === 'array' ? omitted : value, detail, rule.reason)
    }
  }

  /** Undefined: the expression gives none that could be shown. */
  private message({ message, rule }: CompiledRule, variables: Record<string, Value>, path: string, type: string) {
    if (!message) return undefined
    const { value, cost, isExceeded } = message.evaluate(variables)
    const stopped = 'no further validation rules will be run'
    if (cost > this.left) {
      this.stop(path, type, `messageExpression evaluation failed due to running out of cost budget, ${stopped}`)
    }
    if (isExceeded) {
      const shown = JSON.stringify(rule.messageExpression)
      this.stop(path, type, `${stopped} due to call cost exceeds limit for messageExpression: ${shown}`)
    }
    this.left -= cost
    const text = typeof value === 'string' ? value.trim() : ''
    return text === '' || text.includes('\n') || Buffer.byteLength(text) > maxMessageBytes ? undefined : text
  }
}

function whyFailed({ message, code }: CelError, rule: string): string {
  if (code === 'no-such-overload') {
    return `'${message}': call arguments did not match a supported operator, function or macro signature for rule: ${rule}`
  }
  if (code === 'out-of-budget') {
    return `'${message}': no further validation rules will be run due to call cost exceeds limit for rule: ${rule}`
  }
  return `${message} evaluating rule: ${rule}`
}

const textOf = ({ message, rule }: ValidationRule) => (message || rule).trim()
const messageOf = (rule: ValidationRule) => (rule.message ? rule.message.trim() : `failed rule: ${textOf(rule)}`)

function report(errors: FieldErrors, at: string, value: unknown, detail: string, reason: string | undefined): void {
  if (reason === 'FieldValueForbidden') errors.forbidden(at, detail)
  else if (reason === 'FieldValueRequired') errors.required(at, detail)
  else if (reason === 'FieldValueDuplicate') errors.duplicate(at, value)
  else errors.invalid(at, value, detail)
}

/** Finds an item of before by its keys; lists without keys have none that could be found. */
function oldItems(schema: JsonSchema, old: unknown): (item: unknown) => unknown {
  const keys = schema['x-kubernetes-list-type'] === 'map' ? (schema['x-kubernetes-list-map-keys'] ?? []) : []
  if (keys.length === 0 || !Array.isArray(old)) return () => undefined
  const keyOf = (item: unknown) => JSON.stringify(isObject(item) ? keys.map((key) => item[key] ?? null) : item)
  const known = new Map(old.map((item) => [keyOf(item), item]))
  return (item) => known.get(keyOf(item))
}
