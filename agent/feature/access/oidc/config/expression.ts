/** The CEL expressions of an AuthenticationConfiguration. */
import { unauthorized } from '../../../../../api/auth/authenticator.ts'
import { checkCel } from '../../../../../api/schema/cel/checker.ts'
import type { Node } from '../../../../../api/schema/cel/node.ts'
import { compileCel } from '../../../../../api/schema/cel/run/program.ts'
import { dynType, listType, mapType, stringType, structType, typeText } from '../../../../../api/schema/cel/type.ts'
import { JsonList, JsonMap } from '../../../../../api/schema/cel/value/json.ts'
import { CelError, List, type Value } from '../../../../../api/schema/cel/value/value.ts'
import type { Fields } from '../../../../framework/fields/fields.ts'

const strings = listType(stringType)
const userFields = { username: stringType, uid: stringType, groups: strings, extra: mapType(stringType, strings) }
const scopes = {
  claims: { variables: { claims: mapType(stringType, dynType) } },
  user: { variables: { user: structType('kubernetes.UserInfo', new Map(Object.entries(userFields))) } },
}
const resultTypes = {
  'a boolean': ['dyn', 'bool'],
  'a string': ['dyn', 'string'],
  'a string or a list of strings': ['dyn', 'string', 'list(string)', 'list(dyn)', 'null_type'],
}

export type ResultType = keyof typeof resultTypes

/** Throws InvalidField. The returned function throws ApiError 401 if the evaluation fails. */
export function compileExpression<Key extends string>(
  section: Fields<Key>,
  key: Key,
  result: ResultType,
  variable: keyof typeof scopes = 'claims',
): (input: object) => unknown {
  const program = compileCel(section.required(key), scopes[variable])
  if ('error' in program) throw section.error(key, program.error)
  if (!resultTypes[result].includes(typeText(program.type))) throw section.error(key, `must evaluate to ${result}`)
  return (input) => {
    const { value } = program.evaluate({ [variable]: celValue(input) })
    if (value instanceof CelError) throw unauthorized(`${section.pathOf(key)}: ${value.message}`)
    return value instanceof List ? [...value] : value
  }
}

/** Claims have no schema, so every number is a double. */
function celValue(raw: unknown): Value {
  if (typeof raw !== 'object' || raw === null) return raw as Value
  return Array.isArray(raw) ? new JsonList(raw, celValue) : new JsonMap(raw as Record<string, unknown>, celValue)
}

/** Whether the expression has `claims.NAME`, `claims.?NAME` or `claims["NAME"]`. */
export function usesClaim(source: string, name: string): boolean {
  const checked = checkCel(source, scopes.claims)
  if (checked.error !== undefined) return false
  const isClaims = (node: Node | undefined) => node?.kind === 'ident' && node.name === 'claims'
  return checked.tree.types.keys().some((node) => {
    if (node.kind === 'select') return isClaims(node.operand) && node.field === name
    return (
      node.kind === 'call' && isClaims(node.args[0]) && node.args[1]?.kind === 'literal' && node.args[1].value === name
    )
  })
}
