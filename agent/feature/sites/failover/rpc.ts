import type { Verdict } from '../../../../api/object/site.ts'
import { adminCall, type RequestOf } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'

export interface NeighbourStatus {
  name: string
  address: string
  /** `probing`: its link is down, but it is not reported as silent. */
  state: 'linked' | 'probing' | 'silent'
}

export interface FailoverConfiguration {
  enabled: boolean
  loneNodeTolerationSeconds: number
}

export interface FailoverStatus extends FailoverConfiguration {
  /** The neighbours of the node that was asked. */
  neighbours: NeighbourStatus[]
  /** The nodes that have a verdict. */
  nodes: { name: string; verdict: Verdict; since?: string; reportedBy: string[] }[]
}

export const failoverStatusCall = adminCall('failover-status').reads().delegable().returns<FailoverStatus>()

/** Changes the given keys of the settings ConfigMap. */
export const setFailoverCall = adminCall('failover-set', {
  enabled: field.optional(field.string),
  loneNodeToleration: field.optional(field.string),
})
  .logs('enabled', 'loneNodeToleration')
  .returns<FailoverConfiguration>()

export type FailoverChange = RequestOf<typeof setFailoverCall>
