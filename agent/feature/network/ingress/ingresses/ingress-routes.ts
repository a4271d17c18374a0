/** Adds Traefik's IngressRoutes to the hosts of Ingresses and Gateways. */
import { anyHost } from '../model/hosts.ts'
import { entryOf, type Rule, type Site } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import { rulesAt, type Scheme } from '../traefik/entry-points.ts'
import type { PlannedIngressRoute } from '../traefik/ingress-route.ts'
import { closedRule, orderByPriority } from '../traefik/priorities.ts'
import { addCertificates, ownHost, patternOf } from './hosts.ts'

/** Also orders the rules of Ingresses that have priorities. */
export function addIngressRoutes(sites: Record<Scheme, Site>, routes: PlannedIngressRoute[], sources: Sources): void {
  for (const scheme of ['http', 'https'] as const) {
    const site = sites[scheme]
    // Several hosts may share an entry, so each is copied before its first change.
    const copies = new Map<string, Rule[]>()
    for (const { object, only, rules, closedHosts } of routes) {
      const rulesOf = (host: string) => {
        const pattern = host === anyHost ? host : patternOf(ownHost(host, object, sources))
        if (host === anyHost) site.catchAllAuthors.add(object)
        return entryOf(copies, pattern, () => {
          const before = site.hosts.get(pattern)
          const entry = { rules: [...(before?.rules ?? [])], fallback: before?.fallback ?? [] }
          const author = (before && site.authors.get(before)) ?? (host !== anyHost && object)
          site.hosts.set(pattern, entry)
          if (author) site.authors.set(entry, author)
          return entry.rules
        })
      }
      if (scheme === 'https' && rules.length > 0) addCertificates(object, site, sources)
      for (const { host, ...rule } of rules)
        sources.orTell(object, () => rulesOf(host).push(...rulesAt(scheme, rule, only)))
      const closed = { ...closedRule, router: { object, priority: Number.MAX_VALUE } }
      // A name without an owner is beyond the number that a namespace can claim.
      for (const host of closedHosts.filter((one) => one === anyHost || sources.owners.namespaceOf(one)))
        sources.orTell(object, () => rulesOf(host).push(closed))
    }
    orderByPriority(site, sources)
  }
}
