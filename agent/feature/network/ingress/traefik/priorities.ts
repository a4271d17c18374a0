/** Traefik orders all routes by priority, whatever their hosts. Skein does so within each host and namespace. */
import { attempt, ValidationError } from '../model/checks.ts'
import { anyHost, byAge, widerHosts } from '../model/hosts.ts'
import { entryOf, everyPath, type PathMatch, type Rule, respondWith, type Site } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import { ruleCost } from './ingress-route.ts'

/** The length of the rule that Traefik writes for a path of an Ingress. An exact path wins over its prefixes, as Kubernetes requires. */
export const usualPriority = (host: string, { kind, length }: PathMatch): number =>
  `${host === anyHost ? '' : `Host("${host}") && `}PathPrefix("")`.length + length + (kind === 'exact' ? 0.5 : 0)

export const closedRule: Rule = { path: everyPath, values: [], targets: [respondWith(503)] }

const namespaceOf = (rule: Rule) => rule.router?.object.metadata?.namespace ?? rule.namespace

function ordered(host: string, rules: Rule[]): Rule[] {
  const objects = rules.flatMap(({ router }) => router?.object ?? [])
  if (objects.length === 0) return rules
  // All namespaces share the rules without a host. Those that use priorities come last, oldest first, so they take no requests from others.
  const namespaces =
    host === anyHost ? [...new Set(objects.sort(byAge).map(({ metadata }) => metadata?.namespace))] : []
  const tier = (rule: Rule) => (rule.isLastResort ? namespaces.length : namespaces.indexOf(namespaceOf(rule)))
  const priority = ({ router, path }: Rule) => router?.priority ?? usualPriority(host, path)
  return rules.toSorted((one, other) => tier(one) - tier(other) || priority(other) - priority(one))
}

/** Each host also gets the routes of its namespace that have a wildcard or no host, because they may outrank its own. */
export function orderByPriority({ hosts, authors }: Site, sources: Sources): void {
  const wide = new Map<string, { rules: Rule[]; conditions: number }>()
  for (const [host, { rules }] of hosts) {
    for (const rule of /^[*?]/.test(host) ? rules.filter(({ router }) => router) : []) {
      const group = entryOf(wide, `${namespaceOf(rule)} ${host.replace('?', '*')}`, () => ({
        rules: [],
        conditions: 0,
      }))
      group.rules.push(rule)
      group.conditions += ruleCost(rule)
    }
  }
  for (const [host, entry] of hosts) {
    const author = authors.get(entry)
    const patterns =
      wide.size === 0 || host === anyHost ? [] : new Set([anyHost, /^[*?]/.test(host) ? anyHost : widerHosts(host)[1]])
    const groups = [...patterns].flatMap((pattern) => wide.get(`${author?.metadata?.namespace} ${pattern}`) ?? [])
    const refusal = attempt(() => {
      for (const { rules, conditions } of groups)
        sources.budget.charge(author!, { inheritedRules: rules.length, conditions })
    })
    if (refusal instanceof ValidationError) {
      sources.tell(author!, {
        reason: 'Closed',
        message: `every request for ${host} is refused with 503, because ${refusal.message}`,
      })
      entry.rules = [closedRule]
    } else
      entry.rules = ordered(
        host,
        groups.reduce((all, { rules }) => all.concat(rules), entry.rules),
      )
  }
}
