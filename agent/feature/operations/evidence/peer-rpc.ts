import { anyRole } from '../../../../mesh/link/links.ts'
import { PeerCall } from '../../../framework/peer-rpc.ts'
import type { Evidence } from './record.ts'

export interface EvidenceQuery {
  node: string
  /** Absent in a query about the agent. */
  podUids?: string[]
}

/** An edge node's evidence counts as being about that node, whatever it says, and is passed on to its holder. */
export const keepCall = new PeerCall<Evidence, void>('evidence-keep', 30_000, anyRole)
export const findCall = new PeerCall<EvidenceQuery, Evidence[]>('evidence-find', 10_000)
