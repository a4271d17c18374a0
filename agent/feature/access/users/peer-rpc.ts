import { PeerCall } from '../../../framework/peer-rpc.ts'
import type { UserChange } from './records.ts'

/** Passes a revocation on without the log, which needs quorum. The response confirms that it applies on that node. */
export const revocationCall = new PeerCall<UserChange, void>('user-revocation', 3000)
