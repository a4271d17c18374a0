import { adminCall } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { FamilyRanges } from '../../../network/address/cluster-ranges.ts'

export interface NodeFamilies {
  node: string
  /** `ready`: new pods get an address of each of the cluster's families. */
  state: 'ready' | 'pending' | 'failed' | 'unreachable'
  /** The ranges from which new pods get their addresses. */
  podCidrs: string[]
  problem?: string
}

/** Also the JSON output of `skein ipv6 status`. */
export interface Ipv6Status {
  /** The primary family first. */
  ranges: FamilyRanges[]
  /** Empty unless the cluster is dual stack. */
  nodes: NodeFamilies[]
  /** Running pods of a dual-stack cluster that have one address, as `namespace/name`. */
  singleStackPods: string[]
}

export interface Enabled {
  /** The IPv6 ranges. */
  ranges: FamilyRanges
  wasEnabled: boolean
}

export const statusCall = adminCall('ipv6-status').reads().delegable().returns<Ipv6Status>()

/** Responds when the ranges are stored. Each node then sets itself up. */
export const enableCall = adminCall('ipv6-enable', {
  clusterCidr: field.optional(field.string),
  serviceCidr: field.optional(field.string),
  nodeCidr: field.optional(field.string),
  isDryRun: field.optional(field.boolean),
})
  .reads(({ isDryRun }) => isDryRun === true)
  .logs('clusterCidr', 'serviceCidr', 'nodeCidr')
  .returns<Enabled>()
