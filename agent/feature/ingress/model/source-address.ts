import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { NetworkPolicy } from '../../../../api/schema/generated/types/networking-v1.ts'
import { contains, formatAddress, gatewayOf, parseAddress, parseCidr } from '../../../network/address/address.ts'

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
): string | undefined {
  if (!node?.spec?.podCIDR) return undefined
  const gateway = formatAddress(gatewayOf(node.spec.podCIDR))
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
