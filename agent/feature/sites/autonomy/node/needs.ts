import type { Revocations } from '../../../../../api/auth/revocations.ts'
import type { SiteSwitch } from '../../../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../../../api/local/local-api.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../../mesh/node/index.ts'
import type { Store } from '../../../../../mesh/store/store.ts'
import type { NodeAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../../cluster/cluster.ts'
import type { MemberOptions } from '../../../../cluster/flags.ts'
import type { ControllerFactory } from '../../../../control/controller-runtime/context.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import type { PodGates } from '../../../../framework/state/pod-gates.ts'
import type { SiteLogs } from '../../../../framework/state/site-logs.ts'
import type { ApiServers } from '../api/api-servers.ts'

/** What autonomy uses of the features that start before it. */
export interface Needs {
  options: MemberOptions & { sitePort: number }
  assignment: NodeAssignment
  directory: DataDirectory
  mesh: Mesh
  cluster: OpenCluster
  localApi: LocalApi
  startLocalApiOn(store: Store): Promise<LocalApi>
  revocations: Revocations
  apiServers: ApiServers
  siteSwitch: SiteSwitch
  routingSwitch: SiteSwitch
  siteLogs: SiteLogs
  branchVolumeControllers: ControllerFactory
  podGates: PodGates
  signal: AbortSignal
  log: Logger
}
