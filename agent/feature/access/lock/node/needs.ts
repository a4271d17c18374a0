import type { ClientFactory } from '../../../../../api/client/site-switch.ts'
import type { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import type { NodeDirectory } from '../../../../../mesh/identity/membership.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import type { Departures } from './departures.ts'
import type { NeighbourShares } from './neighbour-shares.ts'

export interface Needs {
  directory: DataDirectory
  assignment: NodeAssignment
  mesh: NodeMesh
  cluster: { membership: NodeDirectory }
  siteClient: ClientFactory
  neighbourShares: NeighbourShares
  /** Absent on an edge node. */
  liveKeyring?: LiveKeyring
  log: Logger
  signal: AbortSignal
  ended(error: Error): void
}

export interface LockContext extends Needs {
  /** The data directory without symbolic links. */
  root: string
  members: NodeDirectory
  departures: Departures
}
