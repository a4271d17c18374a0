import type { ConsensusOptions } from '../../mesh/consensus/consensus.ts'
import { connectMesh, type Mesh } from '../../mesh/node/index.ts'
import type { ClusterIdentity } from './join-or-create.ts'
import { type TransportSources, transportOptions } from './transport-options.ts'
import { logPolicies } from './write-kinds.ts'

export interface MeshSources extends ClusterIdentity, TransportSources, Pick<ConsensusOptions, 'arbiterNamed'> {}

/** `connectMesh` with the agent's settings, and Kubernetes' rules for the log. */
export function openMesh(sources: MeshSources, failed: (error: Error) => void): Promise<Mesh> {
  const { assignment, keyring, arbiterNamed } = sources
  return connectMesh({
    ...transportOptions(sources),
    name: assignment.nodeName,
    isFounder: assignment.isFounder,
    keyring,
    policies: { ...logPolicies, arbiterNamed },
    failed,
  })
}
