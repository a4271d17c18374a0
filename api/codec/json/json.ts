/** JSON text to values: with a bound on nesting, and the paths of keys that stand twice in an object. */
import { parseExactJson } from '../../object/long-number.ts'
import { pathText } from '../../schema/conform.ts'

/** The bytes are not what their media type says; the message says why. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError'
}

/** A JSON value is nested deeper than `maxDepth`. */
export class MaxDepthError extends DecodeError {}

/** Levels of a value; more are refused: no kind needs them, and walking them takes stack. */
export const maxDepth = 1_000

interface ParsedJson {
  value: unknown
  /** Number of `"key":` in the text, duplicates included. */
  keyCount: number
}

const quote = 0x22
const backslash = 0x5c

/** Throws DecodeError for what is no JSON or nested too deeply. */
export function parseJson(text: string): ParsedJson {
  const keyCount = scan(text)
  try {
    return { value: parseExactJson(text), keyCount }
  } catch (error) {
    const reason = (error as Error).message.replace(/^JSON Parse error: /, '')
    throw new DecodeError(`couldn't get version/kind; json parse error: ${reason}`)
  }
}

/** Fewer than `keyCount` of the text where one stands twice in an object. */
export function countKeys(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0
  let count = 0
  if (Array.isArray(value)) for (const each of value) count += countKeys(each)
  else for (const name in value) count += 1 + countKeys((value as Record<string, unknown>)[name])
  return count
}

/** The keys that stand twice in an object of a parsed text: their paths. */
export function duplicateFields(text: string, { value, keyCount }: ParsedJson): string[] {
  return countKeys(value) === keyCount ? [] : faultyFields(text).map(({ path }) => path)
}

/** Counts the colons outside of strings, and checks the depth. */
function scan(text: string): number {
  let depth = 0
  let colons = 0
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i)
    if (code === quote) i = stringEnd(text, i)
    else if (code === 0x3a) colons++
    else if (code === 0x7b || code === 0x5b) {
      if (++depth > maxDepth) throw new MaxDepthError('exceeded max depth')
    } else if (code === 0x7d || code === 0x5d) depth--
  }
  return colons
}

/** Index of the quote that ends the string which begins at `start`. */
function stringEnd(text: string, start: number): number {
  let end = text.indexOf('"', start + 1)
  while (end !== -1) {
    let first = end
    while (text.charCodeAt(first - 1) === backslash) first--
    if ((end - first) % 2 === 0) return end
    end = text.indexOf('"', end + 1)
  }
  return text.length
}

/** Duplicate fields that are named, as upstream's strict decoder names them. */
const maxDuplicates = 100
/** Fields of an unknown one's name that are looked at: each costs as much as it lies deep. */
const maxLooks = 10_000

interface FaultyField {
  /** e.g. `spec.replicas` */
  path: string
  /** Else it is one of those that the kind does not know. */
  isDuplicate: boolean
}

interface Frame {
  keys: Set<string> | undefined
  index: number
}

/**
 * The keys that an object has more than once, and with them those of these paths, in the order in which they stand in
 * the text, which must be valid JSON. Slow: called only when the count of keys says that there are duplicates.
 */
export function faultyFields(text: string, unknown: readonly string[] = []): FaultyField[] {
  const found = new Map<string, FaultyField>()
  const left = new Set(unknown)
  const names = new Set(unknown.map((path) => path.slice(path.lastIndexOf('.') + 1)))
  let looks = 0
  let duplicates = 0
  const path: (string | number)[] = []
  const frames: Frame[] = []
  let key: string | undefined
  for (let i = 0; i < text.length; i++) {
    const char = text[i]!
    const frame = frames.at(-1)
    if (char === '{' || char === '[') {
      frames.push({ keys: char === '{' ? new Set() : undefined, index: 0 })
      path.push(char === '{' ? '' : 0)
    } else if (char === '}' || char === ']') {
      frames.pop()
      path.pop()
    } else if (char === ',' && frame && !frame.keys) {
      path[path.length - 1] = ++frame.index
    } else if (char === '"') {
      const end = stringEnd(text, i)
      key = frame?.keys ? text.slice(i, end + 1) : undefined
      i = end
    } else if (char === ':' && frame?.keys && key !== undefined) {
      const name = JSON.parse(key) as string
      path[path.length - 1] = name
      if (frame.keys.has(name)) {
        const at = duplicates++ < maxDuplicates ? pathText(path) : undefined
        if (at !== undefined) found.set(`twice ${at}`, { path: at, isDuplicate: true })
      } else if (left.size > 0 && names.has(name) && looks++ < maxLooks) {
        const at = pathText(path)
        if (left.delete(at)) found.set(at, { path: at, isDuplicate: false })
      }
      frame.keys.add(name)
    }
  }
  return [...found.values(), ...[...left].map((path) => ({ path, isDuplicate: false }))]
}
