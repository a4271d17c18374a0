import { PeerCall } from '../../../../framework/peer-rpc.ts'
import type { OwnSiteLog, SiteLogStatus } from '../../../../framework/state/site-logs.ts'
import { fenceWaitsOf, type GuardHealth } from '../../fencing/index.ts'

export interface CheckedLog extends SiteLogStatus {
  /** For each server whose lease comes from grants, the silence that completes its fence. */
  fenceWaitsMs?: Record<string, number> | undefined
  /** Of the server that responds. */
  guard: GuardHealth
}

export const checkedLogOf = (own: OwnSiteLog | undefined, guard: GuardHealth): CheckedLog | null =>
  own ? { ...own.status, fenceWaitsMs: fenceWaitsOf(own.records), guard } : null

/** Null if the node has no site log. */
export const siteVotersCall = new PeerCall<object, CheckedLog | null>('site-voters', 5000)
