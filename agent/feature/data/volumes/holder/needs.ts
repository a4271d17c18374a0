import type { LocalApi } from '../../../../../api/local/local-api.ts'
import type { Keyring } from '../../../../../mesh/identity/keyring.ts'
import type { Membership } from '../../../../../mesh/identity/membership.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import type { LevelGate } from '../../../../cluster/level-gate.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import type { PodGates } from '../../../../framework/state/pod-gates.ts'
import type { SiteLogs } from '../../../../framework/state/site-logs.ts'
import type { TrafficAttribution } from '../../../../framework/traffic-attribution.ts'
import type { NetworkAccess } from '../../../../network/network-access.ts'
import type { Payload } from '../../../../payload/payload.ts'
import type { ReplicatedUsers } from '../../../../worker/replicated-users.ts'
import type { VolumeUsers } from '../../../../worker/volume-users.ts'
import type { NeighbourMonitor } from '../../../sites/failover/index.ts'
import type { HolderRoutes } from './routes.ts'

/** What the holder and its plug-ins use of earlier features. */
export interface HolderNeeds {
  options: VolumeOptions
  directory: DataDirectory
  assignment: NodeAssignment
  keyring: Keyring
  mesh: Mesh
  cluster: { membership: Membership; levels: Pick<LevelGate, 'isConfirmed'> }
  attribution: TrafficAttribution
  localApi: LocalApi
  siteLogs: SiteLogs
  podGates: PodGates
  neighbours: Pick<NeighbourMonitor, 'quietMs' | 'bootWaitMs'>
  networkAccess: NetworkAccess
  volumeUsers: VolumeUsers
  replicatedUsers: ReplicatedUsers
  holderReports: HolderRoutes
  payload: Payload | undefined
  log: Logger
}

/** The values of `volumeFlags`. */
export interface VolumeOptions {
  replicaDirectory?: string
  storageNetwork?: string
}
