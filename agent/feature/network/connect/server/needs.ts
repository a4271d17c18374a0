import type { Revocations } from '../../../../../api/auth/revocations.ts'
import type { LocalApi } from '../../../../../api/local/local-api.ts'
import type { PodStreams } from '../../../../../api/server/pod/pod-streams.ts'
import type { ApiServer } from '../../../../../api/server/server.ts'
import type { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import type { NodeKey } from '../../../../../mesh/identity/node-key.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../../mesh/node/index.ts'
import type { ClusterAddresses } from '../../../../cluster/assignment/cluster-addresses.ts'
import type { NodeAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../../cluster/cluster.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import type { ClusterRanges } from '../../../../network/address/cluster-ranges.ts'
import type { UserCertificates } from '../../../access/users/index.ts'
import type { LoopbackDashboard } from '../../../operations/dashboard/index.ts'

export interface Needs {
  options: { listen: readonly { host: string }[]; sitePort?: number }
  nodeKey: NodeKey
  directory: DataDirectory
  assignment: NodeAssignment
  addresses: ClusterAddresses
  ranges: ClusterRanges
  liveKeyring: LiveKeyring
  mesh: Mesh
  cluster: OpenCluster
  localApi: LocalApi
  apiServers: { main: Pick<ApiServer, 'gateway' | 'authorizer'>; hints: { branchView?: unknown } }
  apiEndpoint: { host: string; port: number }
  podStreams: PodStreams
  revocations: Revocations
  userCertificates: UserCertificates
  serveDashboard(): Promise<LoopbackDashboard>
  log: Logger
}
