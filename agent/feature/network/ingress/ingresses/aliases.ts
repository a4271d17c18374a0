/** Further names of an Ingress's hosts. They claim nothing, so any object that names such a host takes it over. */
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { ValidationError } from '../model/checks.ts'
import { everyPath, respondWith, type Site, type VirtualHost } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import type { Template } from '../model/template.ts'
import type { IngressAnnotations } from './annotations.ts'
import { patternOf, ruleHosts } from './hosts.ts'

/** Call it after all rules are in the sites. */
export function addAliases(
  ingress: Ingress,
  { aliases = [], redirectsWww }: IngressAnnotations,
  sites: Site[],
  sources: Sources,
  status = 308,
): void {
  if (aliases.length === 0 && !redirectsWww) return
  const hosts = [...new Set(ruleHosts(ingress))].filter((host) => !sources.owners.refusal(host, ingress))
  const add = (alias: string, host: string, own?: VirtualHost) => {
    const refusal = sources.owners.refusal(alias, ingress)
    if (refusal) return sources.tell(ingress, new ValidationError(refusal, 'HostConflict'))
    for (const site of sites) {
      const main = site.hosts.get(patternOf(host))
      if (!main || site.hosts.has(alias) || site.hosts.has(patternOf(alias))) continue
      // An alias would let a guest serve the owner's paths under a name of its choice.
      if (site.authors.get(main)?.metadata?.namespace !== ingress.metadata!.namespace) continue
      const entry = own ?? { ...main }
      site.hosts.set(patternOf(alias), entry)
      site.authors.set(entry, ingress)
      const certificates = site.certificates.get(host)
      if (certificates && !site.certificates.has(alias) && !alias.startsWith('*'))
        site.certificates.set(alias, certificates)
    }
  }
  for (const alias of hosts[0] ? aliases : []) add(alias, hosts[0]!)
  for (const host of redirectsWww ? hosts.filter((name) => !name.startsWith('*')) : []) {
    const location: Template = [{ of: 'scheme' }, `://${host}`, { of: 'target' }]
    const targets = [{ ...respondWith(500), treatment: { redirect: { status, location } } }]
    add(host.startsWith('www.') ? host.slice(4) : `www.${host}`, host, {
      rules: [{ path: everyPath, values: [], targets, owner: ingress }],
      fallback: [],
    })
  }
}
