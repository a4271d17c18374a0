import { PeerCall } from '../../../../framework/peer-rpc.ts'
import type { SiteLogStatus } from '../../../../framework/state/site-logs.ts'

/** Null if the node has no site log. */
export const siteVotersCall = new PeerCall<object, SiteLogStatus | null>('site-voters', 5000)
