/** Which certificates a cluster's Ingresses and Gateways ask for. Pure. */

import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { Ingress } from '../../../../api/schema/generated/types/networking-v1.ts'
import { WorkBudget, type WorkLimits } from '../../../framework/object-work/budget.ts'
import type { Gateway, HostOwners } from '../ingress/index.ts'
import { byAge, certResolverOf, tlsEntries } from '../ingress/index.ts'
import { ignoredAmong, issuerNamedBy, type Terms, termsOf } from './annotations.ts'
import { isDnsName, withoutWildcard } from './names.ts'

/** One Secret that is to hold a certificate. */
export interface DesiredCertificate {
  namespace: string
  secretName: string
  names: string[]
  /** The terms of the oldest object that requests it. */
  terms: Terms
  objects: KubernetesObject[]
}

/** An Ingress or a Gateway. */
export interface Site {
  object: KubernetesObject
  asks: { secretName: string; namespace?: string; hosts: string[] }[]
}

export interface ClusterContext {
  /** Skein's proxy serves it. */
  isOurs: boolean
  /** cert-manager is installed, so the annotations are left to it. */
  hasCertManager: boolean
  /** An administrator has provided a default certificate for entries that name no Secret. */
  hasDefaultCertificate: boolean
}

export interface Warning {
  object: KubernetesObject
  message: string
}

/** As with Let's Encrypt. */
const maxNames = 100

/** The proxy serves no object with more TLS hosts either. */
const limits: WorkLimits = {
  unit: 'names for certificates',
  perObject: 4096,
  perNamespace: () => 16_384,
  advice: 'use fewer hosts, or a wildcard',
}

function isAnnotated({ metadata }: KubernetesObject, { hasCertManager }: ClusterContext): boolean {
  return !hasCertManager && issuerNamedBy(metadata?.annotations ?? {}) !== undefined
}

/** For an Ingress or IngressRoute. A Secret that is named without an issuer annotation is left for the user to provide. */
export function ingressSite(ingress: KubernetesObject, surroundings: ClusterContext): Site {
  const { rules = [] } = (ingress.kind !== 'IngressRoute' && (ingress as Ingress).spec) || {}
  const usesDefault = surroundings.hasDefaultCertificate && !certResolverOf(ingress)
  const routed = rules.flatMap(({ host }) => host || [])
  const asking = tlsEntries(ingress).filter(
    ({ secretName }) => isAnnotated(ingress, surroundings) || (!secretName && !usesDefault),
  )
  return {
    object: ingress,
    asks: (surroundings.isOurs ? asking : []).map(({ secretName, hosts }) => ({
      secretName: secretName || `${ingress.metadata!.name}-skein-tls`,
      hosts: hosts?.length ? hosts : routed,
    })),
  }
}

export function gatewaySite(gateway: Gateway, surroundings: ClusterContext): Site {
  const listeners = gateway.spec?.listeners ?? []
  const asking = surroundings.isOurs && isAnnotated(gateway, surroundings) ? listeners : []
  return {
    object: gateway,
    asks: asking.flatMap(({ hostname, tls }) =>
      (tls?.mode === 'Passthrough' ? [] : (tls?.certificateRefs ?? []))
        .filter(({ group, kind = 'Secret' }) => !group && kind === 'Secret')
        .map(({ name, namespace }) => ({ secretName: name, namespace, hosts: hostname ? [hostname] : [] })),
    ),
  }
}

/** By `namespace/secretName`. A host belongs to the namespace that named it first: no other gets a key for it. */
export function desiredCertificatesOf(
  sites: readonly Site[],
  owners: HostOwners,
): { wishes: Map<string, DesiredCertificate>; warnings: Warning[] } {
  const wishes = new Map<string, DesiredCertificate>()
  const warnings: Warning[] = []
  const budget = new WorkBudget(limits)
  for (const { object, asks } of sites.toSorted((a, b) => byAge(a.object, b.object))) {
    const { namespace = '', annotations = {}, deletionTimestamp } = object.metadata ?? {}
    if (asks.length === 0 || deletionTimestamp) continue
    const nameCount = asks.reduce((sum, { hosts }) => sum + Math.max(1, hosts.length), 0)
    const setAside = budget.charge(object, nameCount)
    if (setAside) {
      warnings.push({ object, message: `no certificate is issued or renewed, because ${setAside.message}` })
      continue
    }
    const ignored = ignoredAmong(annotations)
    if (ignored.length > 0)
      warnings.push({ object, message: `without cert-manager these have no effect: ${ignored.join(', ')}` })
    for (const ask of asks) {
      const { secretName } = ask
      const key = `${namespace}/${secretName}`
      try {
        if ((ask.namespace ?? namespace) !== namespace)
          throw new Error('it is in another namespace: name a Secret in this namespace')
        const terms = termsOf(annotations)
        terms.issuer = issuerNamedBy(annotations) ?? certResolverOf(object) ?? terms.issuer
        const asked = [...terms.moreNames, ...ask.hosts]
        const wish = wishes.get(key) ?? { namespace, secretName, names: [], terms, objects: [] }
        const names = [...new Set([...wish.names, ...asked])]
        if (asked.length === 0 || names.length > maxNames) throw new Error(`name from 1 to ${maxNames} hosts for it`)
        for (const name of asked) {
          if (!isDnsName(withoutWildcard(name)))
            throw new Error(`${JSON.stringify(name.slice(0, 80))} is not a DNS name`)
          const refusal = owners.keyRefusal(name, object)
          if (refusal) throw new Error(refusal)
        }
        wishes.set(key, { ...wish, names, objects: [...new Set([...wish.objects, object])] })
      } catch (error) {
        warnings.push({ object, message: `no certificate for the Secret ${secretName}: ${(error as Error).message}` })
      }
    }
  }
  return { wishes, warnings }
}
