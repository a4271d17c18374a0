import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import { formatAddress, formatCidr } from '../address/address.ts'
import { overlayAddressesOf, peerOf } from './peer.ts'

/** The addresses that follow from a member's number. */
export interface MemberRange {
  /** Its address in the mesh. */
  node: string
  podCidr: string
  /** In a dual-stack cluster. */
  secondary?: { nodeAddress: string; podCidr: string }
}

/**
 * Node objects with the addresses that their members really have. A member's number changes when it is restored or joins
 * again, and its Node has the old addresses until its own agent has corrected them.
 * The Node of a former member is left out once its addresses belong to a member. Pure.
 */
export function withMemberRanges(nodes: readonly Node[], members: ReadonlyMap<string, MemberRange>): Node[] {
  const taken = new Set([...members.values()].flatMap(({ node, podCidr }) => [node, podCidr]))
  return nodes.flatMap((node) => {
    const peer = peerOf(node)
    if (peer === undefined) return [node]
    const [address, ranges] = [formatAddress(peer.nodeAddress), peer.podCidrs.map(formatCidr)]
    const member = members.get(peer.name)
    if (member === undefined) return [address, ...ranges].some((one) => taken.has(one)) ? [] : [node]
    const { secondary } = member
    if (!secondary && address === member.node && ranges.join() === member.podCidr) return [node]
    const overlay = secondary ? [member.node, secondary.nodeAddress] : [member.node]
    const replaced = [...overlayAddressesOf(peer).map(formatAddress), ...overlay]
    const listed = node.status!.addresses!
    const first = listed.findIndex(({ type }) => type === 'InternalIP')
    const addresses = listed.flatMap((one, index) => {
      if (index === first) return overlay.map((address) => ({ ...one, address }))
      return one.type === 'InternalIP' && replaced.includes(one.address) ? [] : [one]
    })
    const podCIDRs = secondary ? [member.podCidr, secondary.podCidr] : [member.podCidr]
    const spec = { ...node.spec, podCIDR: member.podCidr, podCIDRs }
    return [{ ...node, spec, status: { ...node.status, addresses } }]
  })
}
