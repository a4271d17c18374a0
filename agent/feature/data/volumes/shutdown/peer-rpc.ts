import { PeerCall } from '../../../../framework/peer-rpc.ts'

export interface StopState {
  /** While `flushing`, the node needs its neighbours for its last writes. Only a `running` node takes volumes over. */
  phase: 'running' | 'flushing' | 'leaving'
  /** The number of the site's volumes of which it is the primary. It is 0 once it has handed any over, so that the successor stops last. */
  primaries: number
  /** The node is shutting down, but stays until its neighbours have flushed. */
  isReceiving?: boolean
  /** The node may commit a handover although the caller has just begun to stop. */
  isCommitting?: boolean
  /** The volumes that it holds, but that no ready pod uses there. */
  unserved?: string[]
}

export const stopStateCall = new PeerCall<null, StopState>('volume-stop-state', 3000)
