import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { ReplicatedVolume } from '../../../../api/object/volume-kind.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { Mesh } from '../../../cluster/mesh.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { TrafficAttribution } from '../../../framework/traffic-attribution.ts'
import type { Payload } from '../../../payload/payload.ts'
import type { ReplicatedUsers } from '../../../worker/replicated-users.ts'
import type { VolumeUsers } from '../../../worker/volume-users.ts'
import type { HolderContext } from './plugin.ts'
import type { HolderReport, HolderReports } from './report.ts'
import type { HolderRoutes } from './routes.ts'

/** What the holder and its plug-ins use of earlier features. */
export interface HolderNeeds {
  directory: DataDirectory
  assignment: NodeAssignment
  mesh: Mesh
  attribution: TrafficAttribution
  localApi: LocalApi
  volumeUsers: VolumeUsers
  replicatedUsers: ReplicatedUsers
  holderReports: HolderRoutes
  payload: Payload | undefined
  log: Logger
}

/** What the holder provides to later features, as `holders`. */
export interface Holders extends HolderReports {
  /** This node's reports, which may be a few seconds old. */
  own(): HolderReport[]
  /** From the local cache. */
  volumes(): ReplicatedVolume[]
  /** Deletes an orphan's image on a node, or one diverged version of any image. */
  purge(node: string, volume: string, divergedSnapshot?: string): Promise<void>
  /** Makes this node the primary of a mirrored volume without quorum. */
  force(volume: string): Promise<{ epoch: number }>
  /** Undefined while the cluster has no Volume and this node no image. */
  context(): Promise<HolderContext | undefined>
}
