import { isAbsolute } from 'node:path'
import type { Option } from 'commander'
import { isAlias, isMap, isScalar, isSeq, LineCounter, type Node, parseDocument, type YAMLError } from 'yaml'
import { nearestKey } from '../framework/nearest-key.ts'
import type { ConfigText } from './config-text.ts'
import { k3sKey } from './k3s-keys.ts'
import { ConfigError, isPathFlag, type SettingKeys, type SettingValue } from './setting.ts'

/** One key of a configuration file. */
export interface ConfigEntry {
  key: string
  /** Written as `key+`: the list is added to that of earlier files. */
  appends: boolean
  value: SettingValue
  file: string
  line: number
  /** The line of each item of a list. */
  itemLines: number[]
  /** An option of k3s that is not a flag of Skein. Its value is a list, which the feature `k3s` judges. */
  isOfK3s?: boolean
}

/** Every scalar is text, as on a command line: YAML's own types would turn the name `010` into the number 10. */
export const yamlOptions = { schema: 'failsafe', uniqueKeys: false, prettyErrors: false } as const

/** k3s takes the two ranges of a dual-stack cluster as a list too. */
const rangeKeys = new Set(['cluster-cidr', 'service-cidr', 'node-cidr'])

const joinToken = /skein1\.[\w-]{16}/
const noTokens =
  'a join token does not belong in this file, which other users can read. Remove it, and run skein install --join TOKEN-FILE'

const switches: Record<string, boolean> = { true: true, yes: true, on: true, false: false, no: false, off: false }

export const switchValue = (text: string): boolean | undefined =>
  Object.hasOwn(switches, text.toLowerCase()) ? switches[text.toLowerCase()] : undefined

/** The entries of one file, in order. Throws ConfigError with file and line; the message never repeats a token. */
export function parseConfig(file: string, source: Omit<ConfigText, 'hasCrlf'>, keys: SettingKeys): ConfigEntry[] {
  const lines = source.text.split('\n')
  const refusal = (line: number, reason: string) => new ConfigError(`${file}:${line}: ${reason}`)
  const tokenAt = lines.findIndex((line) => joinToken.test(line.replace(/(^|\s)#.*/, '')))
  if (tokenAt >= 0) throw refusal(tokenAt + 1, noTokens)
  const lineCounter = new LineCounter()
  const document = parseDocument(source.text, { ...yamlOptions, lineCounter })
  const lineAt = (offset = 0) => lineCounter.linePos(offset).line
  const lineOf = (node: unknown) => lineAt((node as Node | null)?.range?.[0])
  const [error] = document.errors
  if (error !== undefined) {
    const line = lineAt(error.pos[0])
    throw refusal(line, syntaxReason(error, lines[line - 1] ?? ''))
  }
  const { contents } = document
  if (contents === null || (isScalar(contents) && contents.value === '')) return []
  if (!isMap(contents)) throw refusal(lineOf(contents), expectedPair)

  const resolved = (node: unknown) => {
    if (!isAlias(node)) return node
    const target = node.resolve(document)
    if (target === undefined) throw refusal(lineOf(node), 'a value that begins with * needs quotes: "*.example.com"')
    return target
  }
  const entries: ConfigEntry[] = []
  for (const pair of contents.items) {
    const line = lineOf(pair.key)
    if (!isScalar(pair.key)) throw refusal(line, expectedPair)
    const typed = String(pair.key.value)
    const key = typed.replace(/\+$/, '')
    // `skein install` of an earlier release stored this key, although only the first start of a cluster used it.
    if (key === 'disable-secrets-encryption') continue
    const appends = key !== typed
    const option = keys.get(key)
    if (option === undefined && k3sKey(key)) {
      const node = resolved(pair.value)
      const items = isSeq(node) ? node.items : [node]
      const value = items.map((item) => String(resolved(item) ?? ''))
      entries.push({ key, appends, value, file, line, itemLines: items.map(lineOf), isOfK3s: true })
      continue
    }
    if (option === undefined) throw refusal(line, unknownKeyReason(key, keys))
    if (appends && !option.variadic) throw refusal(line, `${key} takes one value, so ${typed} cannot add to it`)
    const earlier = entries.find((entry) => entry.key === key && entry.appends === appends)
    if (earlier) throw refusal(line, `${typed} is already set on line ${earlier.line}: keep one of the two`)

    const node = resolved(pair.value)
    if (isSeq(node) && !option.variadic && !rangeKeys.has(key))
      throw refusal(line, `${key} takes one value, not a list`)
    const items = isSeq(node) ? node.items : [node]
    const itemLines = items.map((item) => (isSeq(node) ? lineOf(item) : line))
    const texts = items.map(resolved).map((item, index) => {
      const reason = faultOf(item, key, option, source.isGuessed)
      if (reason !== undefined) throw refusal(itemLines[index]!, reason)
      return String((item as { value: unknown }).value)
    })
    const value = option.variadic ? texts : option.isBoolean() ? switchValue(texts[0]!)! : texts.join()
    entries.push({ key, appends, value, file, line, itemLines })
  }
  return entries
}

const expectedPair = 'expected a line such as "name: server-1", with a space after the colon'

/** What is wrong with the form of a value. Its meaning is checked later, by the code that checks the flag. */
function faultOf(node: unknown, key: string, option: Option, isGuessed: boolean): string | undefined {
  if (node !== null && !isScalar(node)) {
    return `${key} takes ${option.variadic ? 'a value or a list of values' : 'one value'}, not nested keys or lists. Check the indentation, or put the value in quotes`
  }
  const text = String(node?.value ?? '')
  const isNull = node?.type === 'PLAIN' && /^(~|null)$/i.test(text)
  if (text.trim() === '' || isNull) return `${key} has no value: give it one, or remove the line`
  if (key === 'join' && !isAbsolute(text)) return `join takes the absolute path of a file with the token; ${noTokens}`
  // YAML joins an indented line to the value above it.
  if (text.includes('\n') || (node!.type === 'PLAIN' && node!.range![1] - node!.range![0] > text.length)) {
    return `the value of ${key} continues on the next line: check the indentation, and begin each item of a list with "- "`
  }
  if (isGuessed && /[^ -~]/.test(text)) return `the value of ${key} is not UTF-8: save the file as UTF-8`
  const odd = /[\p{Cc}\p{Cf}\u00a0\u2018\u2019\u201c\u201d]/u.exec(text)?.[0]
  if (odd !== undefined)
    return `the value of ${key} contains ${codePoint(odd)}, an invisible character or a typographic quote: type it again`
  if (option.isBoolean() && switchValue(text) === undefined) return `${key} ${text}: expected true or false`
  if (option.argChoices?.includes(text) === false) return `${key} ${text}: expected ${option.argChoices.join(', ')}`
  if (isPathFlag(option) && !isAbsolute(text)) return `${key} ${text}: expected a path that begins with /`
  return undefined
}

function unknownKeyReason(key: string, keys: SettingKeys): string {
  if (/token$/i.test(key)) return noTokens
  const shown = key.slice(0, 64).replace(/[^ -~]/gu, (character) => `<${codePoint(character)}>`)
  return `unknown key "${shown}"; the nearest valid key is "${nearestKey(key, keys.keys())}"`
}

export function syntaxReason({ code, message }: Pick<YAMLError, 'code' | 'message'>, line: string): string {
  if (code === 'TAB_AS_INDENT' || /^ *\t/.test(line)) return 'the line is indented with a tab: YAML needs spaces'
  if (code === 'MULTIPLE_DOCS') return 'a second YAML document begins here: remove the --- line'
  if (/\u00a0/.test(line)) return 'the line contains a no-break space (U+00A0): replace it with an ordinary space'
  if (/(:|^\s*-)\s+\[[\da-f:]+\]/i.test(line)) return 'an IPv6 address in brackets needs quotes: "[::1]:6443"'
  if (code === 'MULTILINE_IMPLICIT_KEY' || (code === 'MISSING_CHAR' && !line.includes(': '))) return expectedPair
  if (code === 'BLOCK_AS_IMPLICIT_KEY')
    return 'the next key is indented too far, or this value contains ": " and needs quotes'
  return `not valid YAML: ${message.slice(0, 200)}`
}

function codePoint(character: string): string {
  return `U+${character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0')}`
}
