/** Parses a Traefik rule, such as "Host(`a`) && !Path(`/b`)". */
import { quoted, ValidationError } from '../model/checks.ts'

export interface Matcher {
  /** In lower case. */
  name: string
  values: string[]
  isNegated: boolean
}

/** A request matches if it satisfies all matchers of any alternative. */
export type Alternatives = Matcher[][]

const maxLength = 8192
const maxAlternatives = 128
/** An HAProxy line has at most 64 words. */
const maxMatchers = 32
const maxDepth = 32
/** In v2 these take several values, of which one has to match. */
const takesList = new Set(['host', 'hostheader', 'hostregexp', 'path', 'pathprefix', 'method', 'clientip'])

const tooComplex = () => new ValidationError('the rule is too complex: split it into several routes')

function combine(left: Alternatives, right: Alternatives, needsBoth: boolean): Alternatives {
  if ((needsBoth ? left.length * right.length : left.length + right.length) > maxAlternatives) throw tooComplex()
  const all = needsBoth ? left.flatMap((one) => right.map((other) => [...one, ...other])) : [...left, ...right]
  if (all.some(({ length }) => length > maxMatchers)) throw tooComplex()
  return all
}

function unquoted(token = ''): string | undefined {
  if (token.length < 2) return undefined
  if (token.startsWith('`')) return token.slice(1, -1)
  try {
    return token.startsWith('"') ? JSON.parse(token) : undefined
  } catch {
    // The caller reports the token.
    return undefined
  }
}

export function parseRule(rule: string): Alternatives {
  if (rule.length > maxLength) throw tooComplex()
  const tokens = rule.match(/`[^`]*`|"(?:[^"\\]|\\.)*"?|\w+|&&|\|\||\S/g) ?? []
  let at = 0
  const take = (token: string) => tokens[at] === token && ++at > 0
  const expected = (what: string) =>
    new ValidationError(
      `the rule needs ${what} ${at < tokens.length ? `instead of ${quoted(tokens[at]!)}` : 'at its end'}`,
    )

  function matcher(isNegated: boolean): Alternatives {
    if (tokens[at + 1] !== '(') throw expected('a matcher such as Host(`example.org`)')
    const name = tokens[at]!.toLowerCase()
    const values: string[] = []
    at += 2
    do {
      const value = unquoted(tokens[at])
      if (value === undefined) throw expected('a value in backticks')
      values.push(value)
      at++
    } while (take(',') && tokens[at] !== ')')
    if (!take(')')) throw expected('")"')
    const isPairs = name === 'query' && values[0]!.includes('=')
    if (!isPairs && !takesList.has(name)) return [[{ name, values, isNegated }]]
    return values
      .map((value) => [[{ name, values: [value], isNegated }]])
      .reduce((left, right) => combine(left, right, isPairs !== isNegated))
  }

  function operand(isNegated: boolean, depth: number): Alternatives {
    if (depth > maxDepth) throw tooComplex()
    if (take('!')) return operand(!isNegated, depth + 1)
    if (!take('(')) return matcher(isNegated)
    const inner = sequence('||', isNegated, depth + 1)
    if (!take(')')) throw expected('")"')
    return inner
  }

  /** A negation is passed down to the matchers, and swaps the operators on its way. */
  function sequence(operator: '||' | '&&', isNegated: boolean, depth: number): Alternatives {
    const next = () => (operator === '||' ? sequence('&&', isNegated, depth) : operand(isNegated, depth))
    let result = next()
    while (take(operator)) result = combine(result, next(), (operator === '&&') !== isNegated)
    return result
  }

  const alternatives = sequence('||', false, 0)
  if (at < tokens.length) throw expected('"&&" or "||"')
  return alternatives
}
