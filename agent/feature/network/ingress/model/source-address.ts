import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { NetworkPolicy } from '../../../../../api/schema/generated/types/networking-v1.ts'
import {
  contains,
  type Family,
  familyOfText,
  formatAddress,
  gatewayOf,
  ofFamily,
  parseAddress,
  parseCidr,
} from '../../../../network/address/address.ts'
import type { Objects } from './plan-input.ts'

const podRangesOf = (node: Node | undefined): string[] =>
  node?.spec?.podCIDRs ?? (node?.spec?.podCIDR ? [node.spec.podCIDR] : [])

/** The families in which nodes have pods. */
export function clusterFamilies(objects: Objects): Family[] {
  const families = new Set(objects.list(nodes).flatMap(podRangesOf).map(familyOfText))
  return families.size > 0 ? [...families] : ['IPv4']
}

/** False for a malformed range, which earlier releases stored unchecked. */
export function isInRange(address: string, range: string): boolean {
  try {
    return contains(parseCidr(range), parseAddress(address)!)
  } catch {
    return false
  }
}

/**
 * The node's address in the pod range, from which the proxy connects to pods: applications list that range as their
 * trusted proxies. Undefined if one of the namespace's policies admits the node only by its overlay address.
 */
export function sourceAddress(
  node: Node | undefined,
  hostAddresses: readonly string[],
  policies: readonly NetworkPolicy[],
  family: Family = 'IPv4',
): string | undefined {
  const [range] = ofFamily(podRangesOf(node), family)
  if (!node || !range) return undefined
  const gateway = formatAddress(gatewayOf(range))
  if (!hostAddresses.includes(gateway)) return undefined
  const wouldBlock = policies
    .flatMap(({ spec }) => spec?.ingress ?? [])
    .some(({ from = [] }) => {
      const admits = (one: string) =>
        from.some(
          ({ ipBlock }) =>
            ipBlock && isInRange(one, ipBlock.cidr) && !ipBlock.except?.some((range) => isInRange(one, range)),
        )
      return !admits(gateway) && node.status?.addresses?.some((one) => one.type === 'InternalIP' && admits(one.address))
    })
  return wouldBlock ? undefined : gateway
}
