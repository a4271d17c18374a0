import { readPrivateFile, writePrivateFile } from '../../../mesh/identity/private-file.ts'
import type { RemovalNotice } from '../../../mesh/identity/removal/notice.ts'
import type { RangeSettings } from '../../network/address/cluster-ranges.ts'

/** Settings that are the same on every node. A joining node receives them from a member. */
export interface ClusterSettings extends RangeSettings {
  clusterName: string
  clusterDomain: string
}

/** A node's name, number and cluster settings. Stored in its data directory, so it can start without other nodes. */
export interface NodeAssignment extends ClusterSettings {
  format: 1
  nodeName: string
  /** The node's address and pod range are derived from this number. */
  nodeNumber: number
  /** This node created, restored or recovered the cluster. Only such a node starts a new log if it has none. */
  isFounder: boolean
  /** After a restore or recovery: the feature level that the state needs, to which the new log is raised. */
  featureLevel?: number
  /** The restores and recoveries that this node has followed. It never follows one of them again. */
  lineages?: string[]
  /**
   * Set after removal from the cluster. `leaving`: it is still handing over leadership. `gone`: it must not start
   * again.
   */
  removed?: 'leaving' | 'gone'
  /** With `gone`, if it was removed while it was away. It then starts without its features and pods. */
  notice?: RemovalNotice
}

/** Returns undefined if the node is not in a cluster yet. Throws if the file is damaged or has a newer format. */
export async function readAssignment(path: string): Promise<NodeAssignment | undefined> {
  const text = await readPrivateFile(path)
  if (text === undefined) return undefined
  let assignment: NodeAssignment
  try {
    assignment = JSON.parse(text)
  } catch {
    throw new Error(`${path} is damaged (invalid JSON): restore it, or start with an empty data directory`)
  }
  if (assignment.format !== 1)
    throw new Error(`${path} has format ${assignment.format}, this build supports 1: upgrade this node`)
  return assignment
}

export function writeAssignment(path: string, assignment: NodeAssignment): Promise<void> {
  return writePrivateFile(path, `${JSON.stringify(assignment, undefined, 2)}\n`)
}
