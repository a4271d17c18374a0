/** The certificates that a TLS port presents, and the hosts for which it asks clients for theirs. */
import { anyHost, widerHosts } from '../model/hosts.ts'
import { type Authority, type Certificate, entryOf, type Rule, type Site, stepsOf } from '../model/model.ts'

/** The lines of a crt-list. A certificate is served for the hosts that it was configured for, regardless of the names in it. */
export function certificateList(
  certificates: Site['certificates'],
  defaultCertificate: Certificate,
  certificateFile: (certificate: Certificate) => string,
): string[] {
  const lines = (certificates.get(anyHost) ?? [defaultCertificate])
    .slice(0, 1)
    .map((one) => `${certificateFile(one)} *`)
  for (const [host, given] of certificates) {
    // If a wildcard host has several certificates, each also serves its own names below that wildcard.
    const namesOf = ({ names }: Certificate) =>
      names.filter((name) => !certificates.has(name) && host.startsWith('*') && name.endsWith(host.slice(1)))
    for (const one of given.length > 0 ? given : [defaultCertificate]) {
      const filters = [...(host === anyHost ? [] : [host]), ...(given.length > 1 ? namesOf(one) : [])]
      lines.push(...filters.map((filter) => `${certificateFile(one)} ${filter}`))
    }
  }
  return lines
}

interface VerifiedHosts {
  authority: Authority
  hosts: string[]
  /** Only those that these hosts can need. */
  certificates: Site['certificates']
}

/** The hosts whose rules check client certificates, grouped by CA. */
export function verifiedHosts(site: Site): VerifiedHosts[] {
  const groups = new Map<string, VerifiedHosts>()
  const known = new Map<Rule[], Authority | undefined>()
  const authorityOf = (rules: Rule[]) =>
    entryOf(
      known,
      rules,
      () =>
        rules.flatMap(({ targets }) => stepsOf(targets[0]!.treatment)).find((step) => step.clientCertificate)
          ?.clientCertificate?.authority,
    )
  for (const [host, { rules, fallback }] of site.hosts) {
    const authority = host !== anyHost && (authorityOf(rules) ?? authorityOf(fallback))
    if (!authority) continue
    const group = entryOf(groups, authority.id, () => ({ authority, hosts: [], certificates: new Map() }))
    group.hosts.push(host)
    for (const name of widerHosts(host))
      if (site.certificates.has(name)) group.certificates.set(name, site.certificates.get(name)!)
  }
  return [...groups.values()]
}
