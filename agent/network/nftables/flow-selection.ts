/** Finds the ends of tracked connections that are to be reset or probed. Pure. */
import { type Address, type Cidr, contains } from '../address/address.ts'
import type { Flow } from '../netlink/conntrack.ts'
import { type Direction, towardsClient, towardsServer } from './raw-segments.ts'

/** The sockets in a range. */
export interface Target extends Cidr {
  /** Only the servers at this port. */
  port?: number
  /** Only the clients of servers in these ranges. */
  clientsOf?: readonly Cidr[]
}

/** The direction in which to tickle a flow, or undefined if the flow is not concerned. */
export type FlowSelection = (flow: Flow) => Direction | undefined

/** Selects the connections of the targets, in the direction of their peers. */
export function towardsPeersOf(targets: readonly Target[]): FlowSelection {
  return selection(targets, towardsClient, towardsServer)
}

/** Selects the connections of the targets, in the direction of the targets themselves. */
export function towards(targets: readonly Target[]): FlowSelection {
  return selection(targets, towardsServer, towardsClient)
}

function selection(targets: readonly Target[], ifServer: FlowSelection, ifClient: FlowSelection): FlowSelection {
  const byRange = Map.groupBy(targets, ({ address, prefixLength }) => keyOf(address, prefixLength))
  const prefixLengths = [...new Set(targets.map(({ prefixLength }) => prefixLength))]
  const has = (address: Address, fits: (target: Target) => boolean) =>
    prefixLengths.some((prefixLength) => byRange.get(keyOf(address, prefixLength))?.some(fits))
  return (flow) => {
    // These are the addresses of the two sockets, whatever was translated between them.
    const { source: client, replySource: server, replySourcePort } = flow
    const isServer = ({ port = replySourcePort, clientsOf }: Target) => port === replySourcePort && !clientsOf
    const isClient = ({ port, clientsOf }: Target) =>
      port === undefined && (clientsOf?.some((range) => contains(range, server)) ?? true)
    return has(server, isServer) ? ifServer(flow) : has(client, isClient) ? ifClient(flow) : undefined
  }
}

function keyOf(address: Address, prefixLength: number): string {
  let key = String.fromCharCode(address.length, prefixLength)
  for (let bit = 0; bit < prefixLength; bit += 8)
    key += String.fromCharCode((address[bit / 8] ?? 0) >> Math.max(0, bit + 8 - prefixLength))
  return key
}
