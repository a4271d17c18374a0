/** Maps between fields and their positions in YAML text. Pure. */
import { type Document, isMap, isNode, isScalar, isSeq } from 'yaml'

export interface FieldError {
  /** As the API writes it: `spec.containers[0].resources.limits[cpu]`. Empty: the whole object. */
  field: string
  message: string
}

/** The fields that an API error is about. Decoding errors name their fields only in the message. */
export function fieldErrorsOf(message: string, causes: Partial<FieldError>[] = []): FieldError[] {
  const told = causes.flatMap(({ field, message }) => (message ? [{ field: field ?? '', message }] : []))
  if (told.length > 0) return told
  const unknown = message.split('unknown field "').slice(1)
  if (unknown.length > 0) return unknown.map((rest) => ({ field: rest.split('"')[0]!, message: 'unknown field' }))
  const mistyped = message.split('Go struct field ')[1]?.split(' ')[0] ?? ''
  return [{ field: mistyped.slice(mistyped.indexOf('.') + 1), message }]
}

/** For a missing field, the position of its nearest existing ancestor. */
export function positionOf(document: Document, field: string): { from: number; to: number } {
  let place = { from: 0, to: 0 }
  let node: unknown = document.contents
  for (let rest = `.${field}`; rest !== '';) {
    // Go's decoder names no index.
    if (isSeq(node) && rest.startsWith('.') && node.items.length === 1) node = node.items[0]
    // Names may have dots themselves, so the document says where one ends.
    const [step] = childrenOf(node)
      .flatMap((child) => [`.${child.name}`, `[${child.name}]`].map((written) => ({ ...child, written })))
      .filter(({ written }) => rest.startsWith(written) && '.['.includes(rest.charAt(written.length)))
      .sort((a, b) => b.written.length - a.written.length)
    if (!step || !isNode(step.key)) break
    const last = isScalar(step.value) ? step.value : step.key
    place = { from: step.key.range![0], to: last.range![1] }
    node = step.value
    rest = rest.slice(step.written.length)
  }
  return place
}

function childrenOf(node: unknown): { name: string; key: unknown; value: unknown }[] {
  if (isMap(node)) return node.items.map(({ key, value }) => ({ name: String(key), key, value }))
  if (!isSeq(node)) return []
  return node.items.map((value, index) => ({
    name: String(index),
    key: (isMap(value) && value.items[0]?.key) || value,
    value,
  }))
}

/** Where a line's key begins: behind its indentation and the dashes of lists. */
export const keyColumn = (line: string): number => /^[ -]*/.exec(line)![0].length

export const keyOf = (line: string): string => line.slice(keyColumn(line)).split(':')[0]!

/** The keys around the last of these lines, outermost first. By indentation: what is being typed does not parse yet. */
export function keysAround(lines: readonly string[]): string[] {
  const keys: string[] = []
  let column = keyColumn(lines.at(-1) ?? '')
  for (const line of lines.toReversed()) {
    if (keyColumn(line) >= column || !line.includes(':') || keyOf(line).startsWith('#')) continue
    column = keyColumn(line)
    keys.unshift(keyOf(line))
  }
  return keys
}
