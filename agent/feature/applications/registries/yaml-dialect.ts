import { type Document, isAlias, isMap, isNode, isScalar, isSeq, LineCounter, parseDocument, type YAMLMap } from 'yaml'
import type { ConfigText } from '../../../config/config-text.ts'
import { syntaxReason, yamlOptions } from '../../../config/parse-config.ts'
import { ConfigError } from '../../../config/setting.ts'
import { type Dialect, Fields } from '../../../framework/fields/fields.ts'

export type SourceText = Omit<ConfigText, 'hasCrlf'>

/** A YAML node with its alias resolved, and the position that errors name. */
type Located = { node: unknown; offset: number }

/** Also ends an alias that contains itself. */
const maxAliases = 500

/** Reads a YAML file with passwords. Its ConfigErrors give the line, and never quote the file. */
export function yamlFields<Key extends string>(name: string, given: SourceText, keys: Key[]): Fields<Key> {
  const lines = new LineCounter()
  const document = parseDocument(given.text, { ...yamlOptions, lineCounter: lines })
  const error = document.errors[0] ?? document.warnings.find(({ code }) => code === 'TAG_RESOLVE_FAILED')
  const errorAt = (offset: number, reason: string) =>
    new ConfigError(`${name}:${lines.linePos(offset).line}: ${reason}`)
  const root = { node: document.contents, offset: document.contents?.range[0] ?? 0 }
  if (!error) return new Fields(root, '', keys, dialectOf(document, given, errorAt))
  const texts = given.text.split('\n')
  const starLine = texts.findIndex((text) => text.trimStart().startsWith('*:')) + 1
  if (starLine > 0) throw new ConfigError(`${name}:${starLine}: the key * needs quotes: "*"`)
  const { line } = lines.linePos(error.pos[0])
  const message = 'check the indentation, and put values with special characters in single quotes'
  throw new ConfigError(`${name}:${line}: ${syntaxReason({ code: error.code, message }, texts[line - 1] ?? '')}`)
}

function dialectOf(
  document: Document,
  given: SourceText,
  errorAt: (offset: number, reason: string) => Error,
): Dialect<Located> {
  let aliasCount = 0
  const locate = (written: unknown, place = written): Located => {
    const offset = (isNode(place) && place.range?.[0]) || 0
    if (isAlias(written) && ++aliasCount > maxAliases) throw errorAt(offset, `more than ${maxAliases} aliases are used`)
    const node = isAlias(written) ? written.resolve(document) : written
    if (node === undefined) throw errorAt(offset, 'text that begins with * needs quotes')
    return { node, offset }
  }
  /** A single value counts as a list of one, and merge keys (`<<`) are expanded. */
  const unwrap = ({ node, offset }: Located, wantsList = false): unknown => {
    if (node === null || (isScalar(node) && node.type === 'PLAIN' && /^(|~|null)$/.test(String(node.value)))) return
    if (isSeq(node)) return node.items.map((item) => locate(item))
    if (wantsList) return [{ node, offset }]
    if (isMap(node)) return entriesOf(node)
    const text = String(node)
    if (given.isGuessed && /[^\n -~]/.test(text))
      throw errorAt(offset, 'the value is not UTF-8: save the file as UTF-8')
    if (/^[\u2018\u201c]|[\u00a0\p{Cf}]/u.test(text))
      throw errorAt(offset, 'the line has a typographic quote or an invisible character: type it again')
    return text
  }
  const entriesOf = ({ items }: YAMLMap): Map<string, unknown> => {
    const entries = new Map<string, unknown>()
    for (const { key, value } of items) {
      const [name = '', field] = [unwrap(locate(key)), locate(value, key)]
      if (typeof name !== 'string') throw errorAt(field.offset, 'this key needs quotes')
      if (entries.has(name)) throw errorAt(field.offset, 'this key is already set above: keep one of the two')
      entries.set(name, field)
    }
    for (const { names, values } of new Fields(entries, '', undefined, dialect).children('<<'))
      for (const name of names) if (!entries.has(name)) entries.set(name, values[name])
    entries.delete('<<')
    return entries
  }
  const dialect: Dialect<Located> = {
    unwrap,
    error: ({ advice }, { offset }) => errorAt(offset, advice),
    hint: '. Check the indentation, the quotes and the space after each colon',
    // Templates for aliases.
    allowsUnknown: (name, { node }, parent) => name.startsWith('x-') || (!parent && isNode(node) && !!node.anchor),
  }
  return dialect
}
