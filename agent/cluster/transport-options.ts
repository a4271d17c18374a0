import type { NodeKey } from '../../mesh/identity/node-key.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import type { TransportOptions } from '../../mesh/node/transports.ts'
import type { DataDirectory } from '../framework/data-directory.ts'
import { hasIpv6 } from '../network/address/cluster-ranges.ts'
import { isPodLink } from '../network/netlink/device-names.ts'
import type { NodeAssignment } from './assignment/node-assignment.ts'
import type { MemberOptions } from './flags.ts'
import { MeshAddresses } from './mesh-addresses.ts'

export interface TransportSources {
  options: MemberOptions
  directory: DataDirectory
  assignment: NodeAssignment
  nodeKey: NodeKey
  log: Logger
  /** See `DiskGuard`. Absent while the mesh only probes other nodes. */
  diskGuard?: { serve: NonNullable<TransportOptions['serveFirst']> }
}

/** The transports of a node of either role. They keep out of the pod network. */
export function transportOptions(sources: TransportSources): TransportOptions {
  const { options, directory, assignment, nodeKey, log, diskGuard } = sources
  const isInside = new MeshAddresses(assignment).has
  return {
    files: directory,
    nodeKey,
    network: options.mesh,
    host: { isInside, isInternalDevice: isPodLink, usesIpv6: hasIpv6(assignment), site: options.site },
    log,
    serveFirst: (opened) => diskGuard?.serve(opened),
  }
}
