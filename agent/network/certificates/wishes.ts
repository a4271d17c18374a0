/** Which certificates a cluster's Ingresses and Gateways ask for. Pure. */
import type { KubernetesObject } from '../../../api/object/object.ts'
import type { Ingress } from '../../../api/schema/generated/types/networking-v1.ts'
import type { Gateway, Route } from '../ingress/gateway/kinds.ts'
import { byAge } from '../ingress/plan/hosts.ts'
import { ignoredAmong, issuerNamedBy, type Terms, termsOf } from './annotations.ts'
import { isDnsName, wildcardOver, withoutWildcard } from './names.ts'

/** One Secret that is to hold a certificate. */
export interface Wish {
  namespace: string
  secretName: string
  names: string[]
  /** Of the oldest object that asks. */
  terms: Terms
  objects: KubernetesObject[]
}

/** An Ingress, a Gateway or a route. */
export interface Site {
  object: KubernetesObject
  /** All that it names, whoever serves it. */
  hosts: string[]
  /** Other namespaces that may have keys for its hosts. */
  partners?: string[]
  asks: { secretName: string; namespace?: string; hosts: string[] }[]
}

export interface Surroundings {
  /** Skein's proxy serves it. */
  isOurs: boolean
  /** Its annotations are cert-manager's own then. */
  hasCertManager: boolean
  /** An administrator has given one for all that name no Secret. */
  hasDefaultCertificate: boolean
}

export interface Warning {
  object: KubernetesObject
  message: string
}

/** As with Let's Encrypt. */
const maxNames = 100

function isAnnotated({ metadata }: KubernetesObject, { hasCertManager }: Surroundings): boolean {
  return !hasCertManager && issuerNamedBy(metadata?.annotations ?? {}) !== undefined
}

/** A Secret that is named without an annotation is one that somebody is going to bring. */
export function ingressSite(ingress: Ingress, surroundings: Surroundings): Site {
  const { rules = [], tls = [] } = ingress.spec ?? {}
  const routed = rules.flatMap(({ host }) => host || [])
  const asking = tls.filter(
    ({ secretName }) => isAnnotated(ingress, surroundings) || (!secretName && !surroundings.hasDefaultCertificate),
  )
  return {
    object: ingress,
    hosts: [...routed, ...tls.flatMap(({ hosts = [] }) => hosts)],
    asks: (surroundings.isOurs ? asking : []).map(({ secretName, hosts }) => ({
      secretName: secretName || `${ingress.metadata!.name}-skein-tls`,
      hosts: hosts?.length ? hosts : routed,
    })),
  }
}

export function gatewaySite(gateway: Gateway, surroundings: Surroundings): Site {
  const listeners = gateway.spec?.listeners ?? []
  const asking = surroundings.isOurs && isAnnotated(gateway, surroundings) ? listeners : []
  return {
    object: gateway,
    hosts: listeners.flatMap(({ hostname }) => hostname || []),
    asks: asking.flatMap(({ hostname, tls }) =>
      (tls?.mode === 'Passthrough' ? [] : (tls?.certificateRefs ?? []))
        .filter(({ group, kind = 'Secret' }) => !group && kind === 'Secret')
        .map(({ name, namespace }) => ({ secretName: name, namespace, hosts: hostname ? [hostname] : [] })),
    ),
  }
}

/** A route asks for nothing, and its Gateways end TLS for it. */
export function routeSite(route: Route): Site {
  const { hostnames = [], parentRefs = [] } = route.spec ?? {}
  return { object: route, hosts: hostnames, partners: parentRefs.flatMap(({ namespace }) => namespace ?? []), asks: [] }
}

/** By `namespace/secretName`. A host belongs to the namespace that named it first: no other gets a key for it. */
export function wishesOf(sites: readonly Site[]): { wishes: Map<string, Wish>; warnings: Warning[] } {
  const wishes = new Map<string, Wish>()
  const warnings: Warning[] = []
  const owners = new KeyRights()
  for (const { object, hosts, partners = [], asks } of sites.toSorted((a, b) => byAge(a.object, b.object))) {
    const { namespace = '', annotations = {}, deletionTimestamp } = object.metadata ?? {}
    const guests = annotations['skein.local/share-host']?.split(',').map((guest) => guest.trim()) ?? []
    owners.claim(hosts, [namespace, ...partners, ...guests])
    if (asks.length === 0 || deletionTimestamp) continue
    const ignored = ignoredAmong(annotations)
    if (ignored.length > 0)
      warnings.push({ object, message: `without cert-manager these have no effect: ${ignored.join(', ')}` })
    for (const ask of asks) {
      const { secretName } = ask
      const key = `${namespace}/${secretName}`
      try {
        if ((ask.namespace ?? namespace) !== namespace) throw new Error('it is in another namespace: name one in this')
        const terms = termsOf(annotations)
        const asked = [...terms.moreNames, ...ask.hosts]
        const wish = wishes.get(key) ?? { namespace, secretName, names: [], terms, objects: [] }
        const names = [...new Set([...wish.names, ...asked])]
        if (asked.length === 0 || names.length > maxNames) throw new Error(`name from 1 to ${maxNames} hosts for it`)
        for (const name of asked) owners.assertMayHave(name, namespace)
        wishes.set(key, { ...wish, names, objects: [...new Set([...wish.objects, object])] })
      } catch (error) {
        warnings.push({ object, message: `no certificate for the Secret ${secretName}: ${(error as Error).message}` })
      }
    }
  }
  return { wishes, warnings }
}

/** Stricter than who may serve a host: a key is good wherever it is taken, and a wildcard's for hosts that others serve. */
class KeyRights {
  readonly #namespacesOf = new Map<string, readonly string[]>()
  /** By wildcard: the hosts that it covers. */
  readonly #below = new Map<string, Set<string>>()

  claim(hosts: readonly string[], namespaces: readonly string[]): void {
    for (const host of hosts) {
      if (this.#namespacesOf.has(host)) continue
      this.#namespacesOf.set(host, namespaces)
      this.#below.set(wildcardOver(host), (this.#below.get(wildcardOver(host)) ?? new Set<string>()).add(host))
    }
  }

  /** Only what the namespace has as a host: else an annotation would get it the key of a site that it cannot serve. */
  assertMayHave(name: string, namespace: string): void {
    if (!isDnsName(withoutWildcard(name))) throw new Error(`${JSON.stringify(name.slice(0, 80))} is no DNS name`)
    if (!this.#namespacesOf.has(name)) throw new Error(`${name} is not among the hosts: add it to them`)
    for (const host of [name, ...(this.#below.get(name) ?? [])]) {
      if (this.#namespacesOf.get(host)!.some((allowed) => allowed === namespace || allowed === '*')) continue
      throw new Error(
        `another namespace had ${host} first: take another name, or have that annotated with skein.local/share-host=${namespace}`,
      )
    }
  }
}
