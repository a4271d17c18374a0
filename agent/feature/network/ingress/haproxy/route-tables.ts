import { countKey, unroutedKey } from '../metrics/counting.ts'
import { entryOf, type PathMatch, type Rule, type Target, type ValueMatch } from '../model/model.ts'
import { rangeMatch } from './access-rules.ts'
import { type Backends, weightedChoice } from './backends.ts'
import { hex, patternMark, regex, word } from './syntax.ts'

/** Appended to a request's path key, so that exact matches and segment boundaries become prefix matches too. */
export const keyEnd = '2F.'
/** Ranks of fallback rules begin here. */
const fallbackRank = 10_000_000
export const noRoute = `no-route:${2 * fallbackRank}`

const fetches: Record<ValueMatch['of'], (name: string) => string> = {
  method: () => 'method',
  host: () => 'var(txn.host)',
  path: () => 'var(txn.path)',
  wholeQuery: () => 'query',
  client: () => 'src',
  header: (name) => `req.fhdr(${word(name)})`,
  query: (name) => `url_param(${word(name)}),url_dec(1)`,
  cookie: (name) => `req.cook(${word(name)})`,
}

/**
 * The routing rules of one port. Most match only a path, and become lines of a map with fast longest-prefix lookup. The
 * others are tried in order for requests to their hosts, if they rank higher than the map's result.
 */
export class RouteTables {
  /** `TABLE-KEY BACKEND:RANK:COUNT_KEY` */
  readonly paths: string[] = []
  readonly #backends: Backends
  readonly #tables = new Map<Rule[], { id: string; hasChoices: boolean }>()
  readonly #choices = { own: [] as string[], fallback: [] as string[] }
  readonly #conditions = new Map<string, string>()
  hasFallbacks = false

  constructor(backends: Backends) {
    this.#backends = backends
  }

  /** The lines of the frontend for rules that are not in the map. */
  get choices(): string[] {
    const declared = [...this.#conditions].map(([test, name]) => `acl ${name} ${test}`)
    return [...declared, ...this.#choices.own, ...this.#choices.fallback]
  }

  /** Returns a host's lookup result: `TABLE:FALLBACK`, followed by `:choose` if the map alone cannot decide. */
  add(rules: Rule[], fallback: Rule[]): string {
    this.hasFallbacks ||= fallback.length > 0
    const tables = [this.#table(rules, 'own'), this.#table(fallback, 'fallback')]
    return tables.map(({ id }) => id).join(':') + (tables.some(({ hasChoices }) => hasChoices) ? ':choose' : '')
  }

  #table(rules: Rule[], level: 'own' | 'fallback') {
    if (rules.length === 0) return { id: 'none', hasChoices: false }
    return entryOf(this.#tables, rules, () => {
      const table = { id: `t${this.#tables.size}`, hasChoices: false }
      const [keys, lengths] = [new Set<string>(), new Set<number>()]
      for (const [index, rule] of rules.entries()) {
        const rank = index + (level === 'own' ? 0 : fallbackRank)
        const key = keyOf(rule.path)
        // Skips a rule that an earlier one shadows. Among the remaining rules, the longest key then has the best rank.
        if (lengths.values().some((length) => keys.has(key.slice(0, length)))) continue
        if (rule.path.kind !== 'pattern' && rule.values.length === 0 && rule.targets.length === 1) {
          keys.add(key)
          lengths.add(key.length)
          this.paths.push(`${table.id}-${key} ${this.#backends.nameOf(rule.targets[0]!)}:${rank}:${countKeyOf(rule)}`)
          continue
        }
        table.hasChoices = true
        this.#choices[level].push(...this.#choice(rule, key, `var(txn.${level}) -m str ${table.id}`, rank))
      }
      return table
    })
  }

  #choice(rule: Rule, key: string, tableTest: string, rank: number): string[] {
    const { path, values, targets } = rule
    const named = (test: string) => entryOf(this.#conditions, test, () => `c${this.#conditions.size}`)
    const isPattern = path.kind === 'pattern'
    const pathTest = isPattern
      ? `var(txn.path) -m reg ${regex(path.value)}`
      : `var(txn.key),concat(${keyEnd}) -m beg ${key}`
    const mark = isPattern ? ` ${patternMark(path.value)}` : ''
    // HAProxy finds a named ACL by a linear search, so loading many takes quadratic time. Names are used only where a
    // pattern would be compiled for each target, or where a line could get too many words.
    const isNamed = isPattern && targets.length > 1
    const condition = [
      named(tableTest),
      `{ var(txn.to),field(2,:) -m int gt ${rank} }`,
      isNamed ? named(pathTest + mark) : `{ ${pathTest} }`,
      ...values.map((value) => (value.isNegated ? '!' : '') + named(testOf(value))),
    ]
    // The backend reads the count key from `txn.to`, as it does for a route from the map.
    const backendOf = (target: Target) =>
      `%[str(${this.#backends.nameOf(target)}:${rank}:${countKeyOf(rule)}),set-var(txn.to),field(1,:)]`
    return weightedChoice(targets, condition.join(' '), backendOf).map((line) => (isNamed ? line : line + mark))
  }
}

function countKeyOf({ owner, router }: Rule): string {
  const object = owner ?? router?.object
  return object ? countKey(object) : unroutedKey
}

/** The key prefix of all matching requests: the decoded path, in hex. */
function keyOf({ kind, value }: PathMatch): string {
  if (kind === 'pattern') return ''
  const path = value.replace(/%2f/gi, '/').replace(/\/+/g, '/')
  const key = path.replace(/%([0-9a-fA-F]{2})|[^%]+|%/g, (text, byte?: string) => byte?.toUpperCase() ?? hex(text))
  if (kind === 'exact') return key + keyEnd
  return kind === 'prefix' && !path.endsWith('/') ? `${key}2F` : key
}

function testOf({ of, name, value, isPattern }: ValueMatch): string {
  if (of === 'client') return `src ${rangeMatch(value)}`
  if (isPattern) return `${fetches[of](name)} -m reg ${regex(value)} ${patternMark(value)}`
  return `${fetches[of](name)} ${value === '' ? '-m len 0' : `-m str -- ${word(value)}`}`
}
