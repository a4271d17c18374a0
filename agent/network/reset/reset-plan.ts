/** Decides from the Node objects whose connections this node resets or probes. Pure. */

import { siteOf, verdictOf } from '../../../api/object/site.ts'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import {
  addressOf,
  type Cidr,
  contains,
  formatCidr,
  gatewayOf,
  hostCidr,
  parseAddress,
  parseCidr,
} from '../address/address.ts'
import { givenUpPodsAnnotation, givenUpPodsOf, unreachableSince } from '../address/given-up-pods.ts'
import { isPrivate } from '../address/private.ts'
import type { MemberRange } from '../inter-node/member-ranges.ts'
import { destinationsOf, overlayAddressesOf, peerOf } from '../inter-node/peer.ts'
import type { Target } from '../nftables/flow-selection.ts'

/** A fenced server may be alive and start other pods, so an older fence says nothing about an address. */
const freshFenceMs = 60_000
/** Later, another machine may have a dead host's LAN address. */
const freshDeathMs = 120_000

export interface Viewpoint {
  /** This node. */
  own: Node | undefined
  /** The other node replies to this one. */
  isAnswering: boolean
  nowMs: number
}

/** False if `givenUpTargets` is certainly empty. */
export const mayHaveTargets = (node: Node | undefined): boolean =>
  node?.metadata?.annotations?.[givenUpPodsAnnotation] !== undefined || verdictOf(node) === 'dead'

/**
 * What was given up on another node. The Node object may be stale, for example just after a cut. So it is ignored while
 * that node answers, unless a fence has just frozen the pods, which then cannot close their connections.
 */
export function givenUpTargets(node: Node, viewpoint: Viewpoint): Target[] {
  if (node.metadata?.name === viewpoint.own?.metadata?.name) return []
  return [...podTargets(node, viewpoint), ...hostTargets(node, viewpoint)]
}

/** This node's pods lose the clients on a dead host: its ingress proxy, and those that it hid behind its own address. */
function hostTargets(node: Node, { own, isAnswering, nowMs }: Viewpoint): Target[] {
  const [peer, clientsOf] = [peerOf(node), own && peerOf(own)?.podCidrs]
  if (!peer || !clientsOf || isAnswering || verdictOf(node) !== 'dead' || !unreachableSince(node)) return []
  const isInSite = siteOf(node) !== undefined && siteOf(node) === siteOf(own)
  const isFresh = nowMs - Date.parse(unreachableSince(node)!) < freshDeathMs
  // A public address may be that of a NAT router, which other clients share.
  const outer = isInSite && isFresh ? peer.outerAddresses.filter(isPrivate) : []
  const gateways = peer.podCidrs.map((range) => gatewayOf(formatCidr(range)))
  const addresses = [...gateways, ...overlayAddressesOf(peer), ...outer]
  return addresses.map((address) => ({ ...hostCidr(address), clientsOf }))
}

function podTargets(node: Node, { isAnswering, nowMs }: Viewpoint): Target[] {
  const pods = givenUpPodsOf(node)
  const peer = pods && peerOf(node)
  if (!pods || !peer) return []
  const isUnreachable = pods.unreachableSince !== undefined && pods.unreachableSince === unreachableSince(node)
  const isJustFenced = pods.fencedAtMs !== undefined && Math.abs(nowMs - pods.fencedAtMs) < freshFenceMs
  if (!isJustFenced && (!isUnreachable || isAnswering)) return []
  const addresses = pods.addresses.flatMap((text) => parseAddress(text) ?? [])
  return [
    ...addresses.filter((address) => peer.podCidrs.some((range) => contains(range, address))).map(hostCidr),
    // Not at the node's LAN address, which may be another machine's in this site.
    ...overlayAddressesOf(peer).flatMap((address) => pods.hostPorts.map((port) => ({ ...hostCidr(address), port }))),
  ]
}

export const targetKey = (target: Target): string => `${formatCidr(target)} ${target.port ?? ''}`

/** A node's overlay addresses and pod ranges. */
export function rangesOf(node: Node): Cidr[] {
  const peer = peerOf(node)
  return peer ? destinationsOf(peer) : []
}

type Members = ReadonlyMap<string, MemberRange>

/** The ranges of former members that no member has now. A node that was removed itself leaves its connections alone. */
export function vacatedRanges(before: Members, members: Members, nodeName: string): Cidr[] {
  if (!members.has(nodeName)) return []
  const held = new Set(members.values().map(({ podCidr }) => podCidr))
  return [...before.values()]
    .filter(({ podCidr }) => !held.has(podCidr))
    .flatMap(({ node, podCidr, secondary }) => [{ nodeAddress: node, podCidr }, ...(secondary ? [secondary] : [])])
    .flatMap(({ nodeAddress, podCidr }) => [hostCidr(addressOf(nodeAddress)), parseCidr(podCidr)])
}

/** Whether the node is back from an outage, a fence or a reboot, in which either side may have lost connections. */
export function hasReturned(previous: Node, node: Node): boolean {
  const isAway = (one: Node) => unreachableSince(one) !== undefined || mayHaveTargets(one)
  const lifeOf = ({ metadata, status }: Node) =>
    [
      metadata?.uid,
      status?.nodeInfo?.bootID,
      status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime,
    ].join()
  return (
    unreachableSince(node) === undefined && (lifeOf(previous) !== lifeOf(node) || (isAway(previous) && !isAway(node)))
  )
}
