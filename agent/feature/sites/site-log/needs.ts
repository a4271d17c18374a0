import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { Keyring } from '../../../../mesh/identity/keyring.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { Witnesses } from '../../../../mesh/pair/witnesses.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { NeighbourMonitor } from '../failover/index.ts'

export interface Needs {
  assignment: NodeAssignment
  directory: DataDirectory
  keyring: Keyring
  mesh: Mesh
  witnesses: Witnesses
  neighbours: Pick<NeighbourMonitor, 'hasOutlived'>
  cluster: OpenCluster
  localApi: LocalApi
  log: Logger
}
