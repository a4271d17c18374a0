/** Translates the matchers of Traefik v2 and v3 into the conditions of rules. */
import { canonicalHost } from '../../../../../api/object/host-claims.ts'
import { isRange } from '../../../../../api/schema/warning/ingress-access.ts'
import {
  checkedHost,
  checkedName,
  checkedPath,
  checkedText,
  escapedPattern,
  quoted,
  ValidationError,
} from '../model/checks.ts'
import { anyHost } from '../model/hosts.ts'
import { entryOf, everyPath, type PathMatch, type Rule, type ValueMatch } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import { type Matcher, parseRule } from './rule-syntax.ts'

export type Match = Pick<Rule, 'path' | 'values'> & { host: string }

/** Without a stated syntax, `{name}` and `{name:pattern}` identify v2. */
const hasPlaceholder = (text: string, syntax?: string) => syntax !== 'v3' && /(?<!\\[pPx]?)\{[a-zA-Z_]/.test(text)

/** @param usual the pattern of a placeholder that has none */
function expandPlaceholders(text: string, usual: string): string {
  let [pattern, inner, depth] = ['', '', 0]
  for (const character of text) {
    if (character === '{' && depth++ === 0) inner = ''
    else if (character === '}' && --depth === 0)
      pattern += `(?:${inner.includes(':') ? inner.slice(inner.indexOf(':') + 1) : usual})`
    else if (depth > 0) inner += character
    else pattern += escapedPattern(character)
  }
  if (depth !== 0) throw new ValidationError(`the braces of ${quoted(text)} do not match`)
  return pattern
}

export function checkedRange(text: string): string {
  const range = text.trim().toLowerCase()
  if (isRange(range)) return range
  throw new ValidationError(`${quoted(text)} is not an address or a range like 192.0.2.0/24`)
}

/** @param name `path`, `pathprefix` or `pathregexp` */
export function pathOf(name: string, value: string, syntax: string | undefined, sources: Sources): PathMatch {
  const { length } = value
  const matching = (pattern: string): PathMatch => ({
    kind: 'pattern',
    value: sources.pattern(pattern, 'anywhere'),
    length,
  })
  if (name === 'pathregexp') return matching(value)
  if (hasPlaceholder(checkedPath(value), syntax))
    return matching(`^${expandPlaceholders(value, '[^/]+')}${name === 'path' ? '\\z' : ''}`)
  if (name === 'path') return { kind: 'exact', value, length }
  return value === '/' ? everyPath : { kind: 'begin', value, length }
}

function conditionOf({ name, values }: Matcher, syntax: string | undefined, sources: Sources): ValueMatch {
  const [first = '', second = ''] = values.map((value) => checkedText(value, 1024))
  const matching = (of: ValueMatch['of'], pattern: string, name = ''): ValueMatch => ({
    of,
    name,
    value: sources.pattern(pattern, 'anywhere'),
    isPattern: true,
  })
  const equal = (of: ValueMatch['of'], value: string, name = ''): ValueMatch => ({ of, name, value })
  switch (`${name.replace('headers', 'header')} ${values.length}`) {
    case 'host 1':
    case 'hostheader 1':
      return matching('host', `^${escapedPattern(checkedHost(canonicalHost(first))).replace('\\*', '[^.]+')}$`)
    case 'hostregexp 1':
      return matching(
        'host',
        syntax === 'v2' || hasPlaceholder(first, syntax) ? `(?i)^${expandPlaceholders(first, '[^.]+')}$` : first,
      )
    case 'path 1':
    case 'pathprefix 1':
    case 'pathregexp 1': {
      const { kind, value } = pathOf(name, first, syntax, sources)
      return kind === 'exact'
        ? equal('path', value)
        : matching('path', kind === 'pattern' ? value : `^${escapedPattern(value)}`)
    }
    case 'method 1':
      return { of: 'method', name: '', value: checkedName(first).toUpperCase() }
    case 'clientip 1':
      return { of: 'client', name: '', value: checkedRange(first) }
    case 'header 2':
      return equal('header', second, checkedName(first))
    case 'headerregexp 2':
      return matching('header', second, checkedName(first))
    case 'query 1': {
      const [key = '', ...rest] = first.split('=')
      if (rest.length === 0) return matching('wholeQuery', `(^|&)${escapedPattern(key)}=?(&|$)`)
      return matching(
        'query',
        `^${expandPlaceholders(rest.join('='), '.*')}${first.endsWith('=') ? '' : '$'}`,
        checkedName(key),
      )
    }
    case 'query 2':
      return equal('query', second, checkedName(first))
    case 'queryregexp 2':
      return matching('query', second, checkedName(first))
    default:
      throw new ValidationError(`there is no matcher ${quoted(name)} with ${values.length} values`)
  }
}

/** One host and one path of each alternative go into the proxy's maps. The other matchers are tested in turn. */
export function matchesOf(rule: string, syntax: string | undefined, sources: Sources): Match[] {
  const known = new Map<Matcher, ValueMatch>()
  return parseRule(rule).map((matchers) => {
    const find = (...names: string[]) => matchers.find(({ name, isNegated }) => !isNegated && names.includes(name))
    const [host, path] = [find('host', 'hostheader'), find('path', 'pathprefix')]
    const name = host ? canonicalHost(host.values[0]!) : anyHost
    return {
      host: name === anyHost ? name : checkedHost(name),
      path: path ? pathOf(path.name, path.values[0]!, syntax, sources) : everyPath,
      values: matchers
        .filter((one) => one !== host && one !== path)
        .map((one) => entryOf(known, one, () => ({ ...conditionOf(one, syntax, sources), isNegated: one.isNegated }))),
    }
  })
}
