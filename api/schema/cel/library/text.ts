/** Functions of texts. Upstream: ext/strings.go of cel-go, pkg/cel/library/regex.go of k8s.io/apiserver. */
import { compilePattern, takeTries } from '../pattern.ts'
import { takeSteps } from '../value/budget.ts'
import { CelError, ItemList, type List, lengthOf, type Value } from '../value/value.ts'
import { formatText } from './format-text.ts'

const outOfRange = (index: bigint) => new CelError(`index out of range: ${index}`)

/** By characters as Go counts them; most texts have none outside of the basic plane. */
function sliced(text: string, start: number, end?: number): string {
  return lengthOf(text) === text.length ? text.slice(start, end) : [...text].slice(start, end).join('')
}

function substring(text: string, start: bigint, end?: bigint): Value {
  const length = lengthOf(text)
  if (end !== undefined && start > end) {
    return new CelError(`invalid substring range. start: ${start}, end: ${end}`)
  }
  for (const index of [start, end ?? 0n]) if (index < 0n || index > length) return outOfRange(index)
  return sliced(text, Number(start), end === undefined ? undefined : Number(end))
}

/** Where one text is in another, counted in characters. */
const place = (text: string, index: number): bigint => BigInt(index < 0 ? index : lengthOf(text.slice(0, index)))
/** The same for JavaScript. */
const unitsAt = (text: string, characters: bigint) => sliced(text, 0, Number(characters)).length

export function indexOfText(text: string, part: string, offset = 0n): Value {
  if (part === '') return offset
  if (offset < 0n) return outOfRange(offset)
  if (offset >= lengthOf(text)) return -1n
  return place(text, text.indexOf(part, unitsAt(text, offset)))
}

export function lastIndexOfText(text: string, part: string, offset?: bigint): Value {
  if (part === '') return offset ?? BigInt(lengthOf(text))
  if (offset === undefined) return place(text, text.lastIndexOf(part))
  if (offset < 0n) return outOfRange(offset)
  if (offset >= lengthOf(text)) return -1n
  return place(text, text.lastIndexOf(part, unitsAt(text, offset)))
}

/** An empty one stands before each character and behind the last. */
function replaced(text: string, old: string, by: string, limit = -1n): Value {
  if (limit < 0n && old !== '') {
    const parts = text.split(old)
    takeSteps(parts.length + Math.ceil((parts.length * by.length) / 16))
    return parts.join(by)
  }
  const parts = old === '' ? ['', ...text] : text.split(old)
  const count = limit < 0n ? parts.length : Math.min(Number(limit), parts.length)
  takeSteps(parts.length + Math.ceil((count * by.length) / 16))
  const isEvery = old === ''
  return parts
    .map((part, i) => {
      const isLast = i === parts.length - 1
      if (isEvery) return i < count ? part + by : part
      return isLast ? part : part + (i < count ? by : old)
    })
    .join('')
}

function split(text: string, separator: string, limit = -1n): Value {
  if (limit === 0n) return new ItemList([])
  const parts = separator === '' ? [...text] : text.split(separator)
  takeSteps(parts.length)
  const count = Number(limit)
  if (limit < 0n || parts.length <= count) return new ItemList(parts)
  return new ItemList([...parts.slice(0, count - 1), parts.slice(count - 1).join(separator)])
}

function join(list: List, separator = ''): Value {
  const texts: string[] = []
  takeSteps(list.size)
  for (const item of list) {
    if (typeof item !== 'string') return new CelError(`join: invalid input: ${String(item)}`)
    takeSteps((item.length + separator.length) >> 3)
    texts.push(item)
  }
  return texts.join(separator)
}

const escapes: Record<string, string> = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\\': '\\\\',
  '"': '\\"',
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is written otherwise.
const quote = (text: string) => `"${text.toWellFormed().replaceAll(/[\x07\b\f\n\r\t\v\\"]/g, (one) => escapes[one]!)}"`

/** What a pattern finds, as many as `limit`. */
function found(text: string, source: string, limit: number): string[] | CelError {
  const pattern = compilePattern(source)
  if (typeof pattern === 'string') return new CelError(`Illegal regex: ${pattern}`)
  const matcher = pattern.matcher(text)
  const parts: string[] = []
  takeTries(pattern, text)
  while (parts.length < limit && matcher.find()) parts.push(matcher.group() ?? '')
  takeSteps(parts.length)
  return parts
}

function matches(text: string, source: string): Value {
  const pattern = compilePattern(source)
  if (typeof pattern === 'string') return new CelError(pattern)
  takeTries(pattern, text)
  return pattern.matcher(text).find()
}

/** Go's idea of space. */
const space = /^[\t-\r \x85\xa0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000]$/

function trim(text: string): string {
  let [start, end] = [0, text.length]
  while (start < end && space.test(text[start]!)) start++
  while (end > start && space.test(text[end - 1]!)) end--
  return text.slice(start, end)
}

// Arguments have the types that the declarations name.
type Any = never

export const textFunctions: Record<string, (...args: Any[]) => Value> = {
  startsWith: (text: string, part: string) => text.startsWith(part),
  endsWith: (text: string, part: string) => text.endsWith(part),
  contains: (text: string, part: string) => text.includes(part),
  matches,
  charAt: (text: string, index: bigint) =>
    index < 0n || index > lengthOf(text) ? outOfRange(index) : sliced(text, Number(index), Number(index) + 1),
  lowerAscii: (text: string) => text.replaceAll(/[A-Z]+/g, (part) => part.toLowerCase()),
  upperAscii: (text: string) => text.replaceAll(/[a-z]+/g, (part) => part.toUpperCase()),
  replace: replaced,
  split,
  join,
  substring,
  trim,
  format: (text: string, args: List) => formatText(text, args),
  'strings.quote': quote,
  find: (text: string, source: string) => {
    const parts = found(text, source, 1)
    return parts instanceof CelError ? parts : (parts[0] ?? '')
  },
  findAll: (text: string, source: string, limit = -1n) => {
    const parts = found(text, source, limit < 0n ? Number.POSITIVE_INFINITY : Number(limit))
    return parts instanceof CelError ? parts : new ItemList(parts)
  },
  'jsonpatch.escapeKey': (text: string) => text.replaceAll('~', '~0').replaceAll('/', '~1'),
}
