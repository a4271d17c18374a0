import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { HostOwners } from '../model/host-owners.ts'
import { anyHost, widerHosts } from '../model/hosts.ts'
import { type Ports, sharedSite } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'

/**
 * Keeps wildcards off the hosts that other namespaces claimed earlier. An exact entry always wins over a wildcard, but an
 * owner may have none at some port, or no certificate. Such a host gets the entry that it would match without the wildcard.
 */
export function excludeOwnedHosts(ports: Ports, owners: HostOwners, sources: Sources): void {
  for (const site of ports
    .values()
    .flatMap(({ sites }) => [sites.get(sharedSite)].filter((one) => one !== undefined))) {
    const { hosts, certificates, streams, authors, catchAllAuthors } = site
    const isWild = (pattern: string) => /^[*?]/.test(pattern)
    if (![hosts, certificates, streams].some((entries) => entries.keys().some(isWild))) continue
    // One object stands for its namespace, so that the work does not grow with hosts times objects.
    const tenants = [...new Map([...catchAllAuthors].map((one) => [one.metadata!.namespace, one])).values()]
    // Entries are added afterwards, so that one host's new entry is not taken for another host's wildcard.
    const additions: (() => void)[] = []
    for (const host of owners.hosts) {
      const isExcluded = (pattern: string, entry: object | undefined) => {
        // A host of another site has no entry here, so it would fall through to the rules without a host.
        const isCatchAll = pattern === anyHost && entry === hosts.get(anyHost)
        if (isCatchAll && !owners.namespaceOf(host) && tenants.some((one) => owners.refusal(host, one))) return true
        const author = entry && authors.get(entry)
        if (!author || !owners.excludes(host, pattern.replace('?', '*'), author)) return false
        if (pattern !== anyHost) tellExcluded(author, pattern, sources)
        return true
      }
      const fill = <T extends object>(entries: Map<string, T>, patterns: string[], none: T) => {
        const matching = patterns.filter((pattern) => entries.has(pattern))
        const allowed = matching.find((pattern) => !isExcluded(pattern, entries.get(pattern)))
        if (allowed === matching[0]) return false
        const entry = allowed === undefined ? none : entries.get(allowed)!
        additions.push(() => entries.set(host, entry))
        return true
      }
      const wider = widerHosts(host).slice(1)
      const isName = !host.startsWith('*')
      const patterns = [host, ...(isName && wider.length > 1 ? [wider[0]!.replace('*', '?')] : []), ...wider]
      const noRoutes = { rules: [], fallback: [] }
      // A host entry wins over a wider stream, so the connection ends at the proxy instead of at the other tenant's pod.
      if (!fill(hosts, patterns, noRoutes) && !hosts.has(host)) {
        const stream = patterns.find((pattern) => streams.has(pattern))
        if (stream && isExcluded(stream, streams.get(stream))) {
          const entry = patterns.map((pattern) => hosts.get(pattern)).find(Boolean) ?? noRoutes
          additions.push(() => hosts.set(host, entry))
        }
      }
      fill(certificates, [host, ...(isName ? wider.slice(0, 1) : []), anyHost], [])
    }
    for (const add of additions) add()
  }
}

function tellExcluded(author: KubernetesObject, pattern: string, sources: Sources): void {
  const message = `${pattern.replace('?', '*')} does not apply to the hosts that other namespaces claimed before it`
  sources.tell(author, { reason: 'HostConflict', message })
}
