import { readPrivateFile, writePrivateFile } from '../../../mesh/identity/private-file.ts'

/** What is the same on every node of a cluster, from its first moment on. A node that joins is told. */
export interface ClusterSettings {
  clusterName: string
  clusterDomain: string
  /** Pod addresses of the whole cluster. */
  clusterCidr: string
  serviceCidr: string
  /** Addresses of the nodes themselves in the mesh. */
  nodeCidr: string
}

/** A node's place in its cluster. Kept in its data directory: it starts with it when no other node answers. */
export interface NodeAssignment extends ClusterSettings {
  format: 1
  nodeName: string
  /** Its addresses follow from it. */
  nodeNumber: number
  /** It made the cluster, or restored or recovered it: it begins the log when there is none. One that joined never does. */
  isFounder: boolean
  /** It was taken out of the cluster: it hands its vote over, or is done with that and starts no more. */
  removed?: 'leaving' | 'gone'
}

/** undefined when the node is in no cluster yet. Throws when the file is damaged or of a newer build. */
export async function readAssignment(path: string): Promise<NodeAssignment | undefined> {
  const text = await readPrivateFile(path)
  if (text === undefined) return undefined
  let assignment: NodeAssignment
  try {
    assignment = JSON.parse(text)
  } catch {
    throw new Error(`${path} is damaged (no JSON): restore it, or start with an empty data directory`)
  }
  if (assignment.format !== 1)
    throw new Error(`${path} has format ${assignment.format}, this build knows 1: upgrade this node`)
  return assignment
}

export function writeAssignment(path: string, assignment: NodeAssignment): Promise<void> {
  return writePrivateFile(path, `${JSON.stringify(assignment, undefined, 2)}\n`)
}
