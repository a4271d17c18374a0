import type { Keyring } from '../../../mesh/identity/keyring.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../mesh/node/index.ts'
import { voterReachability } from '../../cluster/admin.ts'
import type { NodeAssignment } from '../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../cluster/cluster.ts'
import { recoveryHandlers } from '../../cluster/recovery/recover.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { Started } from '../../framework/feature.ts'

interface Needs {
  directory: DataDirectory
  assignment: NodeAssignment
  keyring: Keyring
  mesh: Mesh
  cluster: OpenCluster
  log: Logger
}

/** Serves `skein recover`, which continues from this node's data after quorum is permanently lost. */
export async function start(node: Needs): Promise<Started> {
  const { store } = node.cluster
  const hasQuorum = () =>
    node.mesh.consensus.log.readIndex().then(
      () => true,
      () => false,
    )
  const asked = { ...node, hasQuorum, whoAnswers: () => voterReachability(node), revision: () => store.revision }
  return { admin: recoveryHandlers(asked) }
}
