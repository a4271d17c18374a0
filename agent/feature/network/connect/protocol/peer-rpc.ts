import { PeerCall } from '../../../../framework/peer-rpc.ts'
import type { SessionSummary } from '../shared/report.ts'

export const sessionsCall = new PeerCall<object, SessionSummary[]>('connect-sessions', 5000)
