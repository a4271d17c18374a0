import { PeerCall } from '../../../framework/peer-rpc.ts'
import type { Track } from './record.ts'

export interface RecordResponse {
  tracks: Track[]
  isFull: boolean
}

/** Without a UID, the subjects of all namespaces. */
export const recordCall = new PeerCall<{ namespaceUid?: string }, RecordResponse>('availability-record', 10_000)
