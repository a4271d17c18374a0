/** MetalLB's kinds and annotations, as far as they are about a local network. */
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import type { Service } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Condition, LabelSelector } from '../../../../api/schema/generated/types/meta-v1.ts'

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

export interface L2Advertisement extends KubernetesObject {
  spec?: {
    ipAddressPools?: string[]
    ipAddressPoolSelectors?: LabelSelector[]
    serviceSelectors?: LabelSelector[]
    nodeSelectors?: LabelSelector[]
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

/** Where they count. Who may make anything in a namespace of their own must not hand out the site's addresses. */
export const poolNamespaces = ['metallb-system', 'metallb', 'kube-system']

/** `loadBalancerClass`: an address of a pool or none. */
export const poolClass = 'skein.local/pool'

export const fromPoolAnnotation = 'metallb.io/ip-allocated-from-pool'

/** By its present name or its former. */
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
