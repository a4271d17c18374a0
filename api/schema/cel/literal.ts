/** What can be told of constants before anybody evaluates them. Upstream: cel/validator.go and ext/formatting.go of cel-go. */
import { parseDuration } from '../form.ts'
import type { CelIssue, Node } from './node.ts'
import { compilePattern } from './pattern.ts'
import { type CelType, dynType, isSameType, shownType } from './type.ts'
import { timestampFromText, timestampOf } from './value/time.ts'
import { Timestamp } from './value/value.ts'

type Call = Extract<Node, { kind: 'call' }>

/** `types`: of all parts of an expression without other faults. */
export function literalIssues(types: ReadonlyMap<Node, CelType>): CelIssue[] {
  const faults: CelIssue[] = []
  const typeOf = (node: Node) => types.get(node)!
  const formatted = insideFormats(types.keys())
  for (const node of types.keys()) {
    if (node.kind === 'call') faults.push(...callFaults(node, typeOf))
    if (formatted.has(node)) continue
    if (node.kind === 'list') faults.push(...mixed(node.items, typeOf))
    if (node.kind === 'map') {
      const keys = node.entries.map(({ key }) => ({ value: key, isOptional: false }))
      faults.push(...mixed(keys, typeOf), ...mixed(node.entries, typeOf))
    }
  }
  return faults
}

function callFaults({ at, name, target, args }: Call, typeOf: (node: Node) => CelType): CelIssue[] {
  const [first] = args
  if (first?.kind === 'literal' && isWrong(name, first.value)) {
    return [{ at: first.at, message: `invalid ${name} argument` }]
  }
  if (name !== 'format' || target?.kind !== 'literal' || first?.kind !== 'list') return []
  const items = first.items.map(({ value }) => value)
  const wrong = wrongFormat(String(target.value), items.map(typeOf))
  return wrong ? [{ at: wrong.item === undefined ? at : items[wrong.item]!.at, message: wrong.message }] : []
}

/** Whether the function would refuse this constant whenever it is called. */
function isWrong(name: string, value: unknown): boolean {
  if (name === 'matches') return typeof value === 'string' && typeof compilePattern(value) === 'string'
  if (name === 'duration') return typeof value !== 'string' || parseDuration(value) === undefined
  if (name !== 'timestamp') return false
  const time = typeof value === 'bigint' ? timestampOf(value * 1_000_000_000n) : timestampFromText(String(value))
  return !(time instanceof Timestamp)
}

/** All that stands anywhere in a call of format(), which takes what it is given. */
function insideFormats(nodes: Iterable<Node>): Set<Node> {
  const inside = new Set<Node>()
  const open = [...nodes].filter((node) => node.kind === 'call' && node.name === 'format').flatMap(childrenOf)
  for (let node = open.pop(); node; node = open.pop()) {
    if (inside.has(node)) continue
    inside.add(node)
    open.push(...childrenOf(node))
  }
  return inside
}

function childrenOf(node: Node): Node[] {
  switch (node.kind) {
    case 'select':
      return [node.operand]
    case 'call':
      return node.target ? [node.target, ...node.args] : node.args
    case 'list':
      return node.items.map(({ value }) => value)
    case 'map':
      return node.entries.flatMap(({ key, value }) => [key, value])
    case 'struct':
      return node.fields.map(({ value }) => value)
    case 'fold':
      return [node.range, node.initial, node.condition, node.step, node.result]
    default:
      return []
  }
}

/** The first item that is not like the others. */
function mixed(items: { value: Node; isOptional: boolean }[], typeOf: (node: Node) => CelType): CelIssue[] {
  let first: CelType | undefined
  for (const { value, isOptional } of items) {
    const whole = typeOf(value)
    const type = isOptional ? (whole.params[0] ?? dynType) : whole
    first ??= type
    if (isSameType(first, type)) continue
    return [{ at: value.at, message: `expected type '${shownType(first)}' but found '${shownType(type)}'` }]
  }
  return []
}

const clauses: Record<string, { types: string[]; message: string } | undefined> = {
  d: { types: ['int', 'uint'], message: 'decimal clause can only be used on integers' },
  f: { types: ['double', 'string'], message: 'fixed-point clause can only be used on doubles' },
  e: { types: ['double', 'string'], message: 'scientific clause can only be used on doubles' },
  b: { types: ['int', 'uint', 'bool'], message: 'only integers and bools can be formatted as binary' },
  x: {
    types: ['int', 'uint', 'string', 'bytes'],
    message: 'only integers, byte buffers, and strings can be formatted as hex',
  },
  o: { types: ['int', 'uint'], message: 'octal clause can only be used on integers' },
}

/** `item`: which of the arguments, when it is one of them. */
function wrongFormat(format: string, types: CelType[]): { message: string; item?: number } | undefined {
  let used = 0
  for (const [, precision, letter = ''] of format.matchAll(/%(?:%|(\.\d*)?(.?))/gs)) {
    if (letter === '' && precision === undefined) continue
    const type = types[used]
    if (!type) return { message: `index ${used} out of range` }
    const clause = clauses[letter.toLowerCase()]
    if (letter !== 's' && !clause) {
      return { message: `could not parse formatting clause: unrecognized formatting clause "${letter}"` }
    }
    if (clause && type.kind !== 'dyn' && !clause.types.includes(type.name)) {
      return { message: `error during formatting: ${clause.message}, was given ${type.name}`, item: used }
    }
    used++
  }
  if (types.length <= used) return undefined
  return { message: `too many arguments supplied to string.format (expected ${used}, got ${types.length})` }
}
