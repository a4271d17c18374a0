/** What other features may import. */

export { attachedNetworks } from './host-facts.ts'
export { trafficCall } from './rpc.ts'
export { type NodeTraffic, purposes, sumOf, totalOf } from './usage.ts'
