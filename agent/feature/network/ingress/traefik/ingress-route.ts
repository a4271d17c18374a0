/** Translates an IngressRoute into rules. A route that cannot be served is closed, or a wider route would take its requests. */
import { claimedHosts, hostsInRule } from '../../../../../api/object/host-claims.ts'
import { type Demand, patternCost } from '../model/budget.ts'
import { attempt, checkSize, ValidationError } from '../model/checks.ts'
import { anyHost } from '../model/hosts.ts'
import { type Rule, respondWith, stepsOf } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import { type TraefikObject, tlsEntries } from '../model/traefik-kinds.ts'
import { routeCatalogue } from './catalogue.ts'
import { checkTlsOptions, onlyScheme, type Scheme } from './entry-points.ts'
import { ignoredFields, specFields } from './fields.ts'
import { matchesOf } from './matchers.ts'
import { middlewareCost, middlewarePolicy, tellIgnored } from './middlewares.ts'
import { referenceIn } from './references.ts'
import { targetsOf } from './services.ts'

export interface PlannedIngressRoute {
  object: TraefikObject
  only?: Scheme
  rules: (Rule & { host: string })[]
  /** These are closed entirely, because it is not known which of their requests were to be protected. */
  closedHosts: string[]
}

/** Whether it has anything that could be an access rule. */
const mayRestrict = (value: unknown): boolean =>
  /"(middlewares":\[\{|options":|parentRefs":)/.test(JSON.stringify(value ?? {}))

/** Charges the namespace's budget, and reports problems to `sources`. */
export function planIngressRoute(object: TraefikObject, sources: Sources): PlannedIngressRoute {
  const planned: PlannedIngressRoute = { object, rules: [], closedHosts: [] }
  const close = (what: string, { message }: ValidationError) =>
    sources.tell(object, { reason: 'Closed', message: `${what} is refused with 503, because ${message}` })
  const closeHosts = (hosts: string[], error: ValidationError) => {
    planned.closedHosts = planned.closedHosts.concat(hosts.length > 0 ? hosts : anyHost)
    close('every request for its hosts', error)
  }
  const refusal = attempt(() => {
    const spec = specFields(object.spec)
    const only = attempt(() => onlyScheme(spec.texts('entryPoints'), spec.has('tls')))
    if (!(only instanceof ValidationError)) planned.only = only
    const options = spec.child('tls').child('options')
    const ofTls =
      only !== 'http' &&
      attempt(() => checkTlsOptions(options.has('name') ? referenceIn(options) : undefined, object, sources))
    if (ofTls instanceof ValidationError) closeHosts(claimedHosts(object), ofTls)
    const ignored = attempt(() => ignoredFields(spec.values, routeCatalogue))
    if (Array.isArray(ignored)) tellIgnored(object, ignored, sources)
    const obstacle = [only, ignored].find((one) => one instanceof ValidationError)
    if (obstacle) close('every request', obstacle)
    sources.budget.charge(object, { tlsHosts: tlsEntries(object)[0]?.hosts?.length ?? 0 })
    for (const [index, route] of spec.children('routes').entries()) {
      const text = route.text('match') ?? ''
      const matches = attempt(() => matchesOf(text, route.text('syntax'), sources))
      if (matches instanceof ValidationError) {
        const error = new ValidationError(`${route.path}.match is not usable: ${matches.message}`)
        if (mayRestrict(route.values)) closeHosts(hostsInRule(text), error)
        else sources.tell(object, error)
        sources.budget.charge(object, { conditions: patternCost(text) })
        continue
      }
      const policy =
        obstacle ??
        attempt(() => middlewarePolicy(route.children('middlewares').map(referenceIn), object, index, sources))
      if (policy instanceof ValidationError && !obstacle) close(`every request to ${route.path}`, policy)
      const targets = policy instanceof ValidationError ? [respondWith(503)] : targetsOf(route, policy, object, sources)
      const router = { object, priority: route.number('priority', -(2 ** 63), 2 ** 63) || text.length }
      const rules = matches.map((match) => ({ ...match, targets, router }))
      sources.budget.charge(object, demandOf(rules))
      planned.rules.push(...rules)
    }
  })
  if (!(refusal instanceof ValidationError)) return planned
  const { closedHosts } = refusedIngressRoute(object, refusal, sources)
  return { ...planned, rules: [], closedHosts: planned.closedHosts.concat(closedHosts) }
}

/** Serves none of its routes, and closes its hosts if it may have access rules. */
export function refusedIngressRoute(
  object: TraefikObject,
  refusal: ValidationError,
  sources: Sources,
): PlannedIngressRoute {
  if (!mayRestrict(object.spec)) {
    sources.tell(object, refusal)
    return { object, rules: [], closedHosts: [] }
  }
  const message = `every request for its hosts is refused with 503, because ${refusal.message}`
  sources.tell(object, { reason: 'Closed', message })
  const hosts = claimedHosts(object)
  return { object, rules: [], closedHosts: hosts.length > 0 ? hosts : [anyHost] }
}

/** The conditions that the proxy tests for a rule. */
export const ruleCost = ({ path, values, targets }: Rule): number =>
  values.reduce(
    (sum, { value }) => sum + Math.max(1, patternCost(value)),
    targets.length - 1 + (path.kind === 'pattern' ? patternCost(path.value) : 0),
  )

/** @param rules of one route, which share their targets */
function demandOf(rules: Rule[]): Demand {
  const { targets } = rules[0]!
  const backends = new Map<string, string>()
  let [settingsBytes, conditions] = [0, rules.reduce((sum, rule) => sum + ruleCost(rule), 0)]
  for (const { to, treatment } of targets) {
    const settings = JSON.stringify([to, treatment], (key, value) =>
      /^(stickyE|e)ndpoints$/.test(key) ? undefined : value,
    )
    settingsBytes += settings.length
    checkSize(rules.length * targets.length, settingsBytes)
    conditions += middlewareCost(treatment)
    for (const one of [to, ...stepsOf(treatment).map(({ forwardAuth }) => forwardAuth?.to)])
      if (typeof one === 'object' && 'name' in one)
        backends.set(`${one.name} ${Bun.hash(settings)}`, one.name.split(':')[0]!)
  }
  settingsBytes += rules.reduce((sum, { path }) => sum + path.length, 0)
  return { routes: rules.length * targets.length, conditions, settingsBytes, backends }
}
