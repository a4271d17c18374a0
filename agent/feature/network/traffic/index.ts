/** What other features may import. */

export { attachedNetworks } from './host-facts.ts'
export { clusterTrafficCall, trafficCall } from './rpc.ts'
export { trafficText } from './text.ts'
export { maxDays, type NodeTraffic, purposes, sumOf, totalOf } from './usage.ts'
