import type { ConsensusStatus } from '../../mesh/consensus/consensus.ts'
import { removedReason } from '../framework/command/no-node.ts'
import { type NodeAssignment, writeAssignment } from './assignment/node-assignment.ts'

/** This node is no longer a member, so restarting it cannot help. */
export class NodeRemovedError extends Error {
  constructor() {
    super(removedReason)
  }
}

/** The interval for polling whether this node still leads. The log has no event for this. */
const lookMs = 200

export interface Leaving {
  assignment: NodeAssignment
  /** The file in which the assignment is stored. */
  file: string
  consensus: { readonly status: Pick<ConsensusStatus, 'role'> }
  signal: AbortSignal
}

/**
 * Resolves to true when a removed node may stop permanently, or to false if it was stopped first. A leader first hands
 * over its vote, because nothing could be written without it if it is the only voter. Progress is stored, so a restart
 * continues from there.
 */
export async function leaveCluster({ assignment, file, consensus, signal }: Leaving): Promise<boolean> {
  if (consensus.status.role === 'leader') await writeAssignment(file, { ...assignment, removed: 'leaving' })
  while (consensus.status.role === 'leader' && !signal.aborted) await Bun.sleep(lookMs)
  if (signal.aborted) return false
  await writeAssignment(file, { ...assignment, removed: 'gone' })
  return true
}
