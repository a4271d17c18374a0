/** The hosts of an Ingress, and their certificates. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { checkedHost, MissingObject, ValidationError } from '../model/checks.ts'
import { anyHost, widerHosts } from '../model/hosts.ts'
import { entryOf, type Site } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import { tlsEntries } from '../model/traefik-kinds.ts'

export const ruleHosts = ({ spec }: Ingress) => (spec?.rules ?? []).flatMap(({ host }) => host || [])
export function tlsHosts(ingress: Ingress): string[] {
  const entries = ingress.spec?.tls ?? []
  const named = entries.flatMap(({ hosts }) => hosts ?? [])
  return entries.every(({ hosts }) => hosts?.length) ? named : [...named, ...ruleHosts(ingress)]
}
export const starOf = (host: string) => widerHosts(host)[1] ?? anyHost
/** An Ingress's wildcard matches exactly one label. */
export const patternOf = (host: string) => host.replace('*.', '?.')

export function ownHost(host: string, ingress: KubernetesObject, sources: Sources): string {
  const refusal = sources.owners.refusal(checkedHost(host), ingress)
  if (refusal) throw new ValidationError(refusal, 'HostConflict')
  return host
}

/** For an Ingress or IngressRoute. */
export function addCertificates(ingress: KubernetesObject, site: Site, sources: Sources): void {
  const { namespace, name } = ingress.metadata!
  const own = ingress.kind === 'IngressRoute' ? [] : ruleHosts(ingress as Ingress)
  const byStar = Map.groupBy(own, starOf)
  for (const { hosts, secretName } of tlsEntries(ingress)) {
    const key = `${namespace}/${secretName || `${name}-skein-tls`}`
    const certificate = sources.orTell(ingress, () => {
      try {
        return sources.certificate(key, ingress)
      } catch (error) {
        // Skein issues this certificate itself, and the issuer reports its own failures.
        if (!secretName && error instanceof MissingObject) return undefined
        throw error
      }
    })
    if (!certificate) continue
    const named = hosts?.length ? hosts : own
    if (named.length === 0)
      sources.tell(ingress, new ValidationError(`the Secret ${key} is not used for any host: name one in "hosts"`))
    // A wildcard certificate serves this Ingress's own hosts, even if others have one for the same wildcard.
    for (const host of [...named, ...named.flatMap((star) => byStar.get(star)?.splice(0) ?? [])]) {
      if (host.startsWith('*') && sources.owners.refusal(host, ingress)) continue
      sources.orTell(ingress, () => {
        const served = entryOf(site.certificates, ownHost(host, ingress, sources), () => [certificate])
        entryOf(site.authors, served, () => ingress)
        if (host.startsWith('*')) return
        if (served[0]?.id !== certificate.id) {
          throw new ValidationError(
            `${host} has another certificate already, so the Secret ${key} is not used for it`,
            'HostConflict',
          )
        }
        if (!certificate.leaf.checkHost(host)) {
          throw new ValidationError(
            `the certificate in the Secret ${key} does not name ${host}: browsers will warn`,
            'WrongCertificate',
          )
        }
      })
    }
  }
}
