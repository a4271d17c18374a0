/** MetalLB's kinds and annotations for pools and their advertisements. */

import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { boundSiteLabel } from '../../../../../api/object/site.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Condition, LabelSelector } from '../../../../../api/schema/generated/types/meta-v1.ts'

export interface IPAddressPool extends KubernetesObject {
  spec?: {
    addresses?: string[]
    autoAssign?: boolean
    avoidBuggyIPs?: boolean
    serviceAllocation?: {
      priority?: number
      namespaces?: string[]
      namespaceSelectors?: LabelSelector[]
      serviceSelectors?: LabelSelector[]
    }
  }
  status?: Record<`${'assigned' | 'available'}IPv${4 | 6}`, number> & { conditions?: Condition[] }
}

/** The fields that both kinds of advertisement have. */
export interface AdvertisementScope {
  ipAddressPools?: string[]
  ipAddressPoolSelectors?: LabelSelector[]
  serviceSelectors?: LabelSelector[]
  nodeSelectors?: LabelSelector[]
}

export interface BGPAdvertisement extends KubernetesObject {
  spec?: AdvertisementScope & {
    aggregationLength?: number
    aggregationLengthV6?: number
    localPref?: number
    communities?: string[]
    peers?: string[]
  }
  status?: { conditions?: Condition[] }
}

export interface L2Advertisement extends KubernetesObject {
  spec?: AdvertisementScope & {
    preferredNodeSelectors?: { weight: number; preference: LabelSelector }[]
    interfaces?: string[]
  }
}

const ofMetalLb = { group: 'metallb.io', version: 'v1beta1', namespaced: true }
export const poolsRef: ResourceRef<IPAddressPool> = { ...ofMetalLb, resource: 'ipaddresspools', kind: 'IPAddressPool' }
export const advertisementsRef: ResourceRef<L2Advertisement> = {
  ...ofMetalLb,
  resource: 'l2advertisements',
  kind: 'L2Advertisement',
}
export const bgpAdvertisementsRef: ResourceRef<BGPAdvertisement> = {
  ...ofMetalLb,
  resource: 'bgpadvertisements',
  kind: 'BGPAdvertisement',
}

/** The only namespaces whose pools count, so that tenants cannot hand out the site's addresses. */
export const poolNamespaces = ['metallb-system', 'metallb', 'kube-system']

/** With this `loadBalancerClass` a Service gets a pool address or none, never the nodes' addresses. */
export const poolClass = 'skein.local/pool'

export const fromPoolAnnotation = 'metallb.io/ip-allocated-from-pool'
/** Set by an undo: the pool addresses that the Service should get back if it can. Removed after one allocation. */
export const formerAddressesAnnotation = 'skein.local/former-addresses'

/** Reads an annotation under MetalLB's current or former prefix. */
export function annotationOf(
  { metadata }: Service,
  name: 'address-pool' | 'loadBalancerIPs' | 'allow-shared-ip',
): string {
  return (
    metadata?.annotations?.[`metallb.io/${name}`] ??
    metadata?.annotations?.[`metallb.universe.tf/${name}`] ??
    ''
  ).trim()
}

type ServiceAllocation = NonNullable<IPAddressPool['spec']>['serviceAllocation']

/** Reserves a pool for the namespaces that are bound to the site. MetalLB understands it too. */
export const allocationToSite = (site: string): ServiceAllocation => ({
  namespaceSelectors: [{ matchLabels: { [boundSiteLabel]: site } }],
})

export function siteOfPool({ spec }: IPAddressPool): string | undefined {
  const { namespaces = [], namespaceSelectors = [] } = spec?.serviceAllocation ?? {}
  const site = namespaceSelectors[0]?.matchLabels?.[boundSiteLabel]
  return site && namespaces.length === 0 && Bun.deepEquals({ namespaceSelectors }, allocationToSite(site))
    ? site
    : undefined
}
