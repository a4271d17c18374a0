import { type Document, isAlias, isMap, isNode, isScalar, isSeq, LineCounter, parseDocument } from 'yaml'
import type { ConfigText } from '../../../config/config-text.ts'
import { syntaxReason, yamlOptions } from '../../../config/parse-config.ts'
import { ConfigError } from '../../../config/setting.ts'

export type SourceText = Omit<ConfigText, 'hasCrlf'>

interface Source extends SourceText {
  name: string
  document: Document
  lines: LineCounter
  aliasCount: number
}

/** Also ends an alias that contains itself. */
const maxAliases = 500

/** A value in a YAML file with passwords. Its ConfigErrors give the line, and never quote the file. */
export class YamlField {
  readonly #source: Source
  readonly #node: unknown
  readonly #offset: number

  static parse(name: string, given: SourceText): YamlField {
    const lines = new LineCounter()
    const document = parseDocument(given.text, { ...yamlOptions, lineCounter: lines })
    const error = document.errors[0] ?? document.warnings.find(({ code }) => code === 'TAG_RESOLVE_FAILED')
    if (!error) return new YamlField({ ...given, name, document, lines, aliasCount: 0 }, document.contents)
    const texts = given.text.split('\n')
    const starLine = texts.findIndex((text) => text.trimStart().startsWith('*:')) + 1
    if (starLine > 0) throw new ConfigError(`${name}:${starLine}: the key * needs quotes: "*"`)
    const { line } = lines.linePos(error.pos[0])
    const message = 'check the indentation, and put values with special characters in single quotes'
    throw new ConfigError(`${name}:${line}: ${syntaxReason({ code: error.code, message }, texts[line - 1] ?? '')}`)
  }

  private constructor(source: Source, node: unknown, place = node) {
    this.#source = source
    this.#offset = (isNode(place) && place.range?.[0]) || 0
    if (isAlias(node) && ++source.aliasCount > maxAliases) this.refuse(`more than ${maxAliases} aliases are used`)
    this.#node = isAlias(node)
      ? (node.resolve(source.document) ?? this.refuse('text that begins with * needs quotes'))
      : node
  }

  refuse(reason: string): never {
    const { name, lines } = this.#source
    throw new ConfigError(`${name}:${lines.linePos(this.#offset).line}: ${reason}`)
  }

  get #isEmpty(): boolean {
    const node = this.#node
    return node === null || (isScalar(node) && node.type === 'PLAIN' && /^(|~|null)$/.test(String(node.value)))
  }

  /** Empty for a key without a value. */
  text(): string {
    if (this.#isEmpty) return ''
    if (!isScalar(this.#node))
      return this.refuse('expected one value. Check the indentation, or put the value in quotes')
    const text = String(this.#node.value)
    if (this.#source.isGuessed && /[^\n -~]/.test(text)) this.refuse('the value is not UTF-8: save the file as UTF-8')
    if (/^[\u2018\u201c]|[\u00a0\p{Cf}]/u.test(text))
      this.refuse('the line has a typographic quote or an invisible character: type it again')
    return text
  }

  /** A single value counts as a list of one. */
  items(): YamlField[] {
    if (isSeq(this.#node)) return this.#node.items.map((item) => new YamlField(this.#source, item))
    return this.#isEmpty ? [] : [this]
  }

  /** In the file's order, with merge keys (`<<`) expanded. */
  entries(): [string, YamlField][] {
    if (this.#isEmpty) return []
    if (!isMap(this.#node)) return this.refuse('expected indented keys, each followed by a colon and a space')
    const entries = new Map<string, YamlField>()
    for (const { key, value } of this.#node.items) {
      const [name, field] = [new YamlField(this.#source, key).text(), new YamlField(this.#source, value, key)]
      if (entries.has(name)) field.refuse('this key is already set above: keep one of the two')
      entries.set(name, field)
    }
    const merged = entries.get('<<')?.items() ?? []
    entries.delete('<<')
    for (const [name, field] of merged.flatMap((map) => map.entries())) if (!entries.has(name)) entries.set(name, field)
    return [...entries]
  }

  /** Refuses other keys, except those that begin with `x-` or only define an anchor. */
  fields<const Key extends string>(...keys: Key[]): Partial<Record<Key, YamlField>> {
    const entries = this.entries()
    for (const [name, field] of entries) {
      const isTemplate = name.startsWith('x-') || (this.#node === this.#source.document.contents && field.#hasAnchor)
      if (!keys.includes(name as Key) && !isTemplate)
        field.refuse(`unknown key: expected ${keys.join(' or ')}. Check the spelling and the indentation`)
    }
    return Object.fromEntries(entries) as Partial<Record<Key, YamlField>>
  }

  get #hasAnchor(): boolean {
    return isNode(this.#node) && this.#node.anchor !== undefined
  }
}
