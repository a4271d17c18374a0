import { systemClock } from '../../../mesh/clock/clock.ts'
import type { Keyring } from '../../../mesh/identity/keyring.ts'
import { LiveKeyring } from '../../../mesh/identity/keys/live-keyring.ts'
import type { NodeKey } from '../../../mesh/identity/node-key.ts'
import { openNodeKey } from '../../../mesh/identity/node-key.ts'
import type { PeerKey } from '../../../mesh/link/links.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { logIdentity } from '../../../mesh/node/log-identity.ts'
import type { ClusterAddresses } from '../../cluster/assignment/cluster-addresses.ts'
import { clusterAddresses } from '../../cluster/assignment/cluster-addresses.ts'
import { explainingJoin } from '../../cluster/assignment/join-status.ts'
import type { NodeAssignment } from '../../cluster/assignment/node-assignment.ts'
import { recordMembership } from '../../cluster/first-start.ts'
import type { MemberOptions } from '../../cluster/flags.ts'
import type { CreatedCluster } from '../../cluster/join-or-create.ts'
import { joinOrCreateCluster } from '../../cluster/join-or-create.ts'
import { reachableVoters } from '../../cluster/reachable-voters.ts'
import { activateNextState } from '../../cluster/recovery/next-state.ts'
import { recoverIfRequested } from '../../cluster/recovery/recover.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { Started } from '../../framework/feature.ts'
import type { RunningFeatures } from '../../framework/lifecycle/running-features.ts'
import { ClusterRanges } from '../../network/address/cluster-ranges.ts'

interface Needs {
  options: MemberOptions
  directory: DataDirectory
  log: Logger
  signal: AbortSignal
  running: RunningFeatures
}

interface Identity {
  nodeKey: NodeKey
  assignment: NodeAssignment
  /** As it was at the start. Only its `clusterName` and `operations` stay valid: take keys from `liveKeyring`. */
  keyring: Keyring
  liveKeyring: LiveKeyring
  addresses: ClusterAddresses
  ranges: ClusterRanges
  /** Only when this start created the cluster. */
  created?: CreatedCluster
}

/** Establishes the node's identity: resumes, joins or creates a cluster, then performs a pending recovery. */
export async function start({ options, directory, log, signal, running }: Needs): Promise<Started<Identity>> {
  const nodeKey = await openNodeKey(directory.nodeKey)
  // An interrupted restore must be completed before the identity files are read.
  await activateNextState(directory, log)
  const entered = await explainingJoin({ directory, running }, (retrying) =>
    joinOrCreateCluster({ options, directory, log, nodeKey, signal, retrying }),
  )
  await recordMembership({ options, directory, log, assignment: entered.assignment })
  const answering = (voters: readonly PeerKey[]) =>
    reachableVoters({ ...entered, options, directory, log, nodeKey }, voters)
  const recovered = await recoverIfRequested({
    ...logIdentity(nodeKey, entered.keyring),
    ...entered,
    nodeKey,
    directory,
    clock: systemClock,
    logger: log,
    answering,
  })
  const { assignment, keyring } = recovered ?? entered
  const addresses = clusterAddresses(assignment, assignment.nodeNumber)
  const ranges = new ClusterRanges(assignment, assignment.nodeNumber)
  return {
    gives: {
      nodeKey,
      assignment,
      keyring,
      liveKeyring: new LiveKeyring(keyring),
      addresses,
      ranges,
      created: entered.created,
    },
    status: () => ({ node: assignment.nodeName, cluster: assignment.clusterName }),
  }
}
