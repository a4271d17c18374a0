import type { ConsensusStatus } from '../../mesh/consensus/consensus.ts'
import { type NodeAssignment, writeAssignment } from './assignment/node-assignment.ts'

export const removedReason =
  'this node was taken out of its cluster: skein uninstall --state, which keeps its volumes and images, then join it anew'

/** This node is no longer a member, so restarting it cannot help. */
export class NodeRemovedError extends Error {
  constructor() {
    super(removedReason)
  }
}

/** Between two looks whether another node leads: the log's configuration can only be asked for. */
const lookMs = 200

export interface Leaving {
  assignment: NodeAssignment
  /** Where the place is kept. */
  file: string
  consensus: { readonly status: Pick<ConsensusStatus, 'role'> }
  signal: AbortSignal
}

/**
 * Resolves when a node that was taken out of its cluster may end for good. The leader hands its vote over first: where it is the only
 * one, nothing could be written without it. Written down, so that a restart goes on from there. False: stopped before.
 */
export async function leaveCluster({ assignment, file, consensus, signal }: Leaving): Promise<boolean> {
  if (consensus.status.role === 'leader') await writeAssignment(file, { ...assignment, removed: 'leaving' })
  while (consensus.status.role === 'leader' && !signal.aborted) await Bun.sleep(lookMs)
  if (signal.aborted) return false
  await writeAssignment(file, { ...assignment, removed: 'gone' })
  return true
}
