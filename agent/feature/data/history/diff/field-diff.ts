import { writeYaml } from '../../../../../api/codec/yaml/write.ts'
import { getKey, isEqualJson, isObject, type JsonObject } from '../../../../../api/object/json-value.ts'

/**
 * A diff of two JSON values as YAML lines: `- ` marks old values, `+ ` new values, and two spaces their parent fields.
 * Unchanged fields are left out.
 */
export function fieldDiff(before: unknown, after: unknown): string[] {
  const lines: string[] = []
  compare(before, after, '', lines)
  return lines
}

function compare(before: unknown, after: unknown, indent: string, lines: string[]): void {
  if (isEqualJson(before, after)) return
  if (isObject(before) && isObject(after)) compareFields(before, after, indent, lines)
  else if (Array.isArray(before) && Array.isArray(after)) compareItems(before, after, indent, lines)
  else {
    if (before !== undefined) mark('-', indent + writeYaml(before, indent), lines)
    if (after !== undefined) mark('+', indent + writeYaml(after, indent), lines)
  }
}

function compareFields(before: JsonObject, after: JsonObject, indent: string, lines: string[]): void {
  for (const name of new Set([...Object.keys(before), ...Object.keys(after)])) {
    const was = getKey(before, name)
    const is = getKey(after, name)
    if (isEqualJson(was, is)) continue
    const isBelow = (isObject(was) && isObject(is)) || (Array.isArray(was) && Array.isArray(is))
    if (isBelow) {
      lines.push(`  ${indent}${keyText(name)}`)
      compare(was, is, `${indent}  `, lines)
    } else if (isLong(was) && isLong(is)) {
      lines.push(`  ${indent}${keyText(name)} |`)
      compareRuns(was.split('\n'), is.split('\n'), (line) => `${indent}  ${line}`, lines)
    } else {
      const text = (value: unknown) => indent + writeYaml({ [name]: value }, indent)
      if (was !== undefined) mark('-', text(was), lines)
      if (is !== undefined) mark('+', text(is), lines)
    }
  }
}

/** Matches items by `name`, or conditions by `type`. For other lists it shows the range that differs. */
function compareItems(before: unknown[], after: unknown[], indent: string, lines: string[]): void {
  const text = (item: unknown) => `${indent}- ${writeYaml(item, `${indent}  `)}`
  const field = ['name', 'type'].find((each) => itemsBy(each, before) && itemsBy(each, after))
  if (field === undefined) {
    compareRuns(before, after, text, lines)
    return
  }
  const was = itemsBy(field, before)!
  const is = itemsBy(field, after)!
  for (const name of new Set([...was.keys(), ...is.keys()])) {
    const old = was.get(name)
    const item = is.get(name)
    if (old !== undefined && item !== undefined) {
      if (isEqualJson(old, item)) continue
      lines.push(`  ${indent}- ${writeYaml({ [field]: name })}`)
      compareFields(old, item, `${indent}  `, lines)
    } else if (old === undefined) mark('+', text(item), lines)
    else mark('-', text(old), lines)
  }
}

function compareRuns<T>(before: T[], after: T[], text: (item: T) => string, lines: string[]): void {
  const shorter = Math.min(before.length, after.length)
  let head = 0
  while (head < shorter && isEqualJson(before[head], after[head])) head++
  let tail = 0
  while (tail < shorter - head && isEqualJson(before.at(-1 - tail), after.at(-1 - tail))) tail++
  for (const item of before.slice(head, before.length - tail)) mark('-', text(item), lines)
  for (const item of after.slice(head, after.length - tail)) mark('+', text(item), lines)
}

/** Undefined unless every item has a unique value in this field. */
function itemsBy(field: string, items: unknown[]): Map<string, JsonObject> | undefined {
  const named = new Map<string, JsonObject>()
  for (const item of items) {
    const name = isObject(item) ? getKey(item, field) : undefined
    if (typeof name !== 'string' || named.has(name)) return undefined
    named.set(name, item as JsonObject)
  }
  return named
}

const isLong = (value: unknown): value is string => typeof value === 'string' && value.includes('\n')

/** The key in YAML syntax, with its colon. */
const keyText = (name: string) => writeYaml({ [name]: 0 }).slice(0, -2)

function mark(sign: '-' | '+', text: string, lines: string[]): void {
  for (const line of text.split('\n')) lines.push(`${sign} ${line}`)
}
