/** Reduces a router's rule to the hosts and paths that an Ingress can express. */
import { isIP } from 'node:net'
import { canonicalHost } from '../../../../../api/object/host-claims.ts'
import { dnsLabel } from '../../../../../api/schema/validation/rule/format.ts'
import { attempt, type Matcher, parseRule } from '../../../network/ingress/index.ts'

export interface Match {
  /** Absent for every host. */
  host?: string
  path: string
  isExact: boolean
}

export interface Rule {
  /** With an obstacle, they cover at least the requests that the rule matches. */
  matches: Match[]
  obstacle?: string
  /** Addresses and names that an Ingress cannot have. */
  omittedHosts: string[]
}

export const everything: Match = { path: '/', isExact: false }

const remedy = 'use only Host, Path and PathPrefix with plain values, or replace the labels with an IngressRoute'
const anyHostPattern = /^(?:\^?\.[+*]\$?|\{\w+:\.[+*]\})$/
/** Leaves room for the router in the name of an Ingress. */
const maxHostLength = 160
const isHostName = (host: string): boolean => host.split('.').every((label) => dnsLabel(label).length === 0)

const isPlainPath = (path: string): boolean =>
  /^\/[\w./~@:+=,-]{0,1000}$/.test(path) && !/\/\/|\/\.\.?(?:\/|$)/.test(path)

export function readRule(text: string): Rule {
  const alternatives = attempt(() => parseRule(text))
  if (alternatives instanceof Error)
    return { matches: [everything], omittedHosts: [], obstacle: 'its rule is malformed or too complex; correct it' }
  const rule: Rule = { matches: [], omittedHosts: [] }
  for (const matchers of alternatives) {
    const match = matchOf(matchers, rule)
    const { host = 'any' } = match
    if (isIP(host) || !isHostName(host) || host.length > maxHostLength) rule.omittedHosts.push(host)
    else rule.matches.push(match)
  }
  return rule
}

/** Leaves out each matcher that it cannot express, which widens the match, and records that in `rule`. */
function matchOf(matchers: Matcher[], rule: Rule): Match {
  let host: string | undefined
  let place: Match | undefined
  for (const { name, values, isNegated } of matchers) {
    const value = isNegated ? '' : values[0]!
    if (name === 'hostregexp' && anyHostPattern.test(value)) continue
    if (/^host(?:header)?$/.test(name) && !host && (isIP(value) || /^\w[\w.-]*$/.test(value)))
      host = canonicalHost(value)
    else if (/^path(?:prefix)?$/.test(name) && !place && isPlainPath(value))
      place = { path: value, isExact: name === 'path' }
    else
      rule.obstacle ??= `an Ingress cannot express its matcher ${isNegated ? '!' : ''}${name}(${values[0] ? '...' : ''}); ${remedy}`
  }
  return { ...(place ?? everything), host }
}
