/** The ConfigMap with the node settings. Each line is `KEY=VALUE`, after the name of a site or node where it needs one. */

import { siteNamePattern } from '../../../../../api/object/site.ts'
import { coreFlags } from '../../../../cluster/component-options.ts'
import { durationMs } from '../../../../framework/duration.ts'
import { type Flags, mergeFlags, propertyName } from '../../../../framework/flags.ts'
import { nearestKey } from '../../../../framework/nearest-key.ts'
import {
  lines,
  type Reject,
  type SettingKey,
  type SettingsData,
  SettingsSchema,
} from '../../../../framework/settings.ts'
import type { Declaration } from '../../../../framework/state/declaration.ts'
import { configMapSettings } from '../../../../framework/state/objects.ts'
import { siteLines } from '../../../../framework/state/site-reference.ts'
import { durationProblem } from '../model/settings.ts'
import { defaultDurations } from '../shared/kind.ts'
import { type FlagRules, keyProblem, type Values, valuesProblem } from './combine.ts'

export const nodeSettingsName = 'skein-node-settings'
/** On a Node, written by that node: a `Report` as JSON. */
export const reportAnnotation = 'skein.local/settings'

/** The ConfigMap's keys with lines. A later scope overrides an earlier one. */
export const scopes = ['all', 'sites', 'nodes'] as const
export type Scope = (typeof scopes)[number]

export interface Line {
  /** The site or node. Empty in the scope `all`. */
  target: string
  key: string
  value: string
}

export type Lines = Partial<Record<Scope, Line[]>>

export const scopeText = (scope: Scope, target: string): string =>
  scope === 'all' ? 'all nodes' : `${scope.slice(0, -1)} ${target}`

const forms = { all: 'KEY=VALUE', sites: 'SITE KEY=VALUE', nodes: 'NODE KEY=VALUE' }

export function parseLine(scope: Scope, text: string, reject: Reject): Line | undefined {
  const equals = text.indexOf('=')
  const words = text.slice(0, Math.max(equals, 0)).split(/\s+/)
  const [key, target, value] = [words.pop()!, words[0] ?? '', text.slice(equals + 1)]
  const hasTarget = scope === 'all' ? words.length === 0 : words.length === 1 && target !== ''
  if (!hasTarget || key.length > 64 || !/^[\w-]+$/.test(key)) return reject(`expected ${forms[scope]}`)
  const labels = scope === 'nodes' ? target.split('.') : [target]
  if (scope !== 'all' && !labels.every((label) => siteNamePattern.test(label)))
    return reject(`${key}: expected a name of lower-case letters, digits and dashes before it`)
  if (/^[!-~]{1,1000}$/.test(value) && !/^["']/.test(value)) return { target, key, value }
  return reject(`${key}: expected a value of 1 to 1000 ASCII characters, without spaces and quotes`)
}

/** The values for a node, each with the scope that sets it. A narrower scope replaces the whole list of a key. */
export function resolve(all: Lines, site?: string, node?: string): { values: Values; sources: Map<string, string> } {
  const [values, sources] = [new Map<string, string[]>(), new Map<string, string>()]
  const targets = { all: '', sites: site, nodes: node }
  for (const scope of scopes) {
    const own = all[scope]?.filter(({ target }) => target === targets[scope]) ?? []
    for (const [key, group] of Map.groupBy(own, ({ key }) => key)) {
      values.set(
        key,
        group.map(({ value }) => value),
      )
      sources.set(key, scopeText(scope, targets[scope]!))
    }
  }
  return { values: Object.fromEntries([...values].sort(([a], [b]) => (a < b ? -1 : 1))), sources }
}

export const targetsIn = (all: Lines, scope: Scope): string[] => [...new Set(all[scope]?.map(({ target }) => target))]

export function flagRules(ofFeatures: readonly Flags<object>[]): FlagRules {
  const { declarations, parse } = mergeFlags([...coreFlags, ...ofFeatures])
  return {
    declarations,
    check: (settings) =>
      parse(Object.fromEntries([...settings].map(([key, value]) => [propertyName(`--${key}`), value]))),
  }
}

/** A node's site is not known before it joins, so its values must fit those of some site, or of none. */
function findMisfit(all: Lines, rules: FlagRules): [Scope, string] | undefined {
  const problemOf = (site?: string, node?: string) => valuesProblem(resolve(all, site, node).values, rules)
  if (problemOf()) return ['all', problemOf()!]
  const sites = targetsIn(all, 'sites')
  const site = sites.find((name) => problemOf(name))
  if (site) return ['sites', `${site}: ${problemOf(site)}`]
  const node = targetsIn(all, 'nodes').find((name) => [undefined, ...sites].every((one) => problemOf(one, name)))
  return node ? ['nodes', `${node}: ${problemOf(undefined, node)}`] : undefined
}

const duration = (key: 'healthTimeout' | 'minHealthy'): SettingKey<number> & { default: string } => ({
  default: defaultDurations[key],
  parse: (text, reject) => (durationProblem(key, text) ? reject(durationProblem(key, text)!) : durationMs(text)),
})

const linesOf = (scope: Scope, rules: FlagRules | undefined): SettingKey<Line[]> =>
  lines((text, reject) => {
    const line = parseLine(scope, text, reject)
    const problem = line && rules && keyProblem(line.key, rules.declarations)
    return problem ? reject(problem) : line
  })

/** Without rules it checks only the form, so that all releases read the same values from the same text. */
export function schemaOf(rules?: FlagRules) {
  const keys = {
    all: linesOf('all', rules),
    sites: linesOf('sites', rules),
    nodes: linesOf('nodes', rules),
    healthTimeout: duration('healthTimeout'),
    minHealthy: duration('minHealthy'),
    attempt: {
      default: '0',
      parse: (text: string, reject: Reject) => (/^\d{1,9}$/.test(text) ? Number(text) : reject('expected a number')),
    },
  }
  function checkCombination(data: SettingsData, reject: (key: string, message: string) => void): void {
    // If a misspelt scope were ignored, the nodes would give up its settings.
    const unknown = Object.keys(data).find((key) => !Object.hasOwn(keys, key))
    if (unknown) reject(unknown, `unknown key; the nearest valid key is "${nearestKey(unknown, Object.keys(keys))}"`)
    const parsed = scopes.map((scope) => [scope, keys[scope].parse(data[scope] ?? '', () => undefined)])
    const misfit = rules && findMisfit(Object.fromEntries(parsed), rules)
    if (misfit) reject(...misfit)
  }
  return new SettingsSchema({ keys, checkCombination })
}

export const state = (_cluster: unknown, flags: readonly Flags<object>[]): Declaration[] => [
  siteLines(nodeSettingsName, 'sites', 'node setting'),
  configMapSettings(nodeSettingsName, schemaOf(flagRules(flags)), {
    edge: 'all',
    about:
      'The [node settings from the cluster](../tasks/configuration.md#change-settings-from-the-cluster). `skein node set` writes this object. The permission to write it is equivalent to root on all nodes.',
    keys: {
      all: 'For all nodes: `KEY=VALUE` on each line. Repeat the key for each item of a list.',
      sites: 'For the nodes of one site: `SITE KEY=VALUE` on each line.',
      nodes: 'For one node: `NODE KEY=VALUE` on each line.',
      healthTimeout: 'The time in which a node must become healthy with new settings, from `30s` to `1h`.',
      minHealthy: 'How long it must then stay healthy, from `30s` to `1h`.',
      attempt: 'Increase this number to try failed settings again.',
    },
  }),
]
