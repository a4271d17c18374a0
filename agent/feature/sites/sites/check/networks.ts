import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { type Cidr, contains, parseAddress, parseCidr } from '../../../../network/address/address.ts'
import { networksOf } from '../../../../network/ownership/announcement-plan.ts'
import { isIpv4, reportOf } from '../../../../network/ownership/node-report.ts'

/** Nodes publish their networks only in a cluster with a pool. Otherwise a /24 is assumed. A host name is never local. */
export function isOnNetworkOf(node: Node, host: string): boolean {
  const address = parseAddress(host)
  const around = (own: string): Cidr => parseCidr(`${own.slice(0, own.lastIndexOf('.'))}.0/24`)
  const networks = networksOf(node) ?? reportOf(node).addresses.filter(isIpv4).map(around)
  return address !== undefined && networks.some((network) => contains(network, address))
}

export const hasAddress = (node: Node, host: string): boolean => reportOf(node).addresses.includes(host)
