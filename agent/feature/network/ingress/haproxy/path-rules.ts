/** How a request's path is read for routing, and how routes change it. */

import type { PathChange, Rewrite, Substitution } from '../model/model.ts'
import { partsOf, type Template } from '../model/template.ts'
import type { RuleContext } from './rule-context.ts'
import { type Lines, literal, patternMark, regex, regexArgument, urlText, word } from './syntax.ts'
import { format } from './templates.ts'

const dotted = '{ var(txn.unresolved) -m found }'

/** Removes dot segments. With encoded slashes the result would depend on who decodes them, so that is refused. */
const resolveDots = (when: string): Lines => [
  `http-request deny status 400 if ${when} { path -i -m sub ${word('%2f')} }`,
  `http-request set-path %[var(txn.path),lua.escape(path)] if ${when}`,
  `http-request unset-var(txn.unresolved) if ${when}`,
]

/**
 * Routes match the decoded and normalized path, or `/a/../admin` and `/%61dmin` would bypass the rules of `/admin`. The pod
 * gets the path as it was sent, unless a pod that does not resolve dot segments would see a path of another route.
 */
export const routeByNormalPath = (findRoute: Lines): Lines => [
  'http-request set-var(txn.path) path unless odd-path',
  'http-request lua.read-path if odd-path',
  'http-request deny status 400 if odd-path !{ var(txn.path) -m found }',
  'http-request set-var(txn.key) var(txn.unresolved),hex',
  ...findRoute,
  'http-request set-var(txn.other) var(txn.to)',
  'http-request set-var(txn.key) var(txn.path),hex',
  ...findRoute,
  `http-request set-var(txn.ambiguous) bool(1) if ${dotted} choose || ${dotted} !{ var(txn.to),strcmp(txn.other) eq 0 }`,
  ...resolveDots('{ var(txn.ambiguous) -m found }'),
]

export function pathRules(change: PathChange): Lines {
  const to = urlText(change.to)
  if (change.kind === 'whole') return [`http-request set-path ${literal(to.startsWith('/') ? to : `/${to}`)}`]
  const prefix = `^(?:/++[^/]++){${change.segments}}`
  const [pattern, by] = to === '/' ? [`${prefix}/?(.*)`, '/\\1'] : [`${prefix}(.*)`, `${to.replace(/\/$/, '')}\\1`]
  return [
    ...resolveDots(dotted),
    // A path that matches only when decoded must not reach the pod without the rewrite.
    `http-request deny status 400 unless { path -m reg ${regex(pattern)} }`,
    `http-request replace-path ${regex(pattern)} ${literal(by)}`,
  ]
}

const groupOf = (pattern: string, number: number) =>
  `regsub(${regexArgument(`${pattern}(?s:.*)`)},${word(`'\\${number}'`)})`

/** Defines the groups of the route's path that the rules use. */
export function pathGroups(pattern: string | undefined, rules: Lines): Lines {
  const text = pattern ? rules.join() : ''
  const numbers = [1, 2, 3, 4, 5, 6, 7, 8, 9].filter((number) => text.includes(`var(txn.capture${number})`))
  return numbers.map(
    (number) =>
      `http-request set-var(txn.capture${number}) var(txn.path),${groupOf(pattern!, number)},lua.escape(path)`,
  )
}

export function rewriteRules({ pattern, to, query, dropsQuery, redirectStatus }: Rewrite): Lines {
  const mark = patternMark(pattern)
  const rule = (action: string, condition = '') =>
    `http-request ${action} if { var(txn.matched) -m found } ${condition}`
  const isPlain = `{ var(txn.group) -m reg ${word('^[\\w/.-]*+\\z')} }`
  const expand = (variable: string, template: Template, escaping: string): Lines => {
    const numbers = partsOf(template).flatMap((part) =>
      typeof part === 'object' && part.of === 'group' ? part.number : [],
    )
    const groups = [...new Set(numbers)].flatMap((number) => [
      rule(`set-var-fmt(txn.group${number}) ${literal('')}`),
      rule(`set-var(txn.group) var(txn.path),${groupOf(pattern, number)}`, mark),
      rule(`set-var(txn.group${number}) var(txn.group)`, isPlain),

      rule(`set-var(txn.group${number}) var(txn.group),lua.escape(${escaping})`, `!${isPlain}`),
    ])
    return [...groups, rule(`set-var-fmt(txn.${variable}) ${format(template, 'group')}`)]
  }
  const hasQuery = '{ query -m len gt 0 }'
  const append = (text: string, condition: string) => rule(`set-var-fmt(txn.new) %[var(txn.new)]${text}`, condition)
  return [
    'http-request unset-var(txn.matched)',
    `http-request set-var(txn.matched) bool(1) if { var(txn.path) -m reg ${regex(pattern)} } ${mark}`,
    ...expand('new', to, 'path'),
    ...(query ? [...expand('query', query, 'query'), append('?%[var(txn.query)]', '')] : []),
    !dropsQuery && append(`${query ? '&' : '?'}%[query]`, hasQuery),
    // Literal text and headers may contain spaces, which would end the request target.
    rule('set-var(txn.new) var(txn.new),lua.escape(target)', '{ var(txn.new) -m reg [^!-~] }'),
    ...(redirectStatus
      ? [rule(`redirect location %[var(txn.new)] code ${redirectStatus}`)]
      : [
          rule('set-var-fmt(txn.new) /%[var(txn.new)]', '!{ var(txn.new) -m beg / }'),
          rule('set-pathq %[var(txn.new)]'),
        ]),
  ]
}

export const normalizePath: Lines = [
  ...resolveDots(dotted),
  `http-request set-path %[path,lua.normalize] if { path -m sub ${word('%')} // }`,
]

export function substitutionRules(
  { pattern, to, redirect, pathHeader, groupHeader }: Substitution,
  context: RuleContext,
): Lines {
  const rule = (action: string, condition = '') => `http-request ${action} if { var(txn.new) -m found } ${condition}`
  // No quote, backslash or white space of the user's remains.
  const encoded = (text: string) =>
    (redirect ? text.split('#').map(urlText).join('#') : urlText(text).replaceAll('?', '%3F')).replaceAll("'", '%27')
  const replacement = to.map((part) => (typeof part === 'number' ? `\\${part}` : encoded(part))).join('')
  const replace = [
    `http-request set-var-fmt(txn.old) ${redirect ? '%[var(txn.scheme)]://%[req.fhdr(host)]%[pathq]' : '%[path]'}`,
    'http-request unset-var(txn.new)',
    `http-request set-var(txn.new) var(txn.old),regsub(${regexArgument(pattern)},${word(`'${replacement}'`)},g) if { var(txn.old) -m reg ${regex(pattern)} } ${patternMark(pattern)}`,
  ]
  if (redirect) {
    const [ofGet, ofOthers] = redirect === 'permanent' ? [301, 308] : [302, 307]
    const hasChanged = '!{ var(txn.new),strcmp(txn.old) eq 0 }'
    return [
      ...replace,
      rule(`redirect location %[var(txn.new)] code ${ofGet}`, `${hasChanged} { method GET }`),
      rule(`redirect location %[var(txn.new)] code ${ofOthers}`, hasChanged),
    ]
  }
  for (const name of [pathHeader, groupHeader]) if (name) context.spell(name)
  return [
    ...replace,
    pathHeader && rule(`add-header ${word(pathHeader)} %[var(txn.old)]`),
    groupHeader && rule(`set-var(txn.group) var(txn.old),${groupOf(pattern, 1)}`),
    groupHeader && rule(`add-header ${word(groupHeader)} %[var(txn.group)]`),
    rule('set-var-fmt(txn.new) /%[var(txn.new)]', '!{ var(txn.new) -m beg / }'),
    // Without its prefix, `/public../admin` would lead out of the route.
    rule('deny status 400', `{ var(txn.new),url_dec -m reg ${word('/\\.\\.?(/|$)')} }`),
    rule('set-path %[var(txn.new)]'),
  ]
}
