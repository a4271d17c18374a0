import type { LiveKeyring } from '../../../mesh/identity/keys/live-keyring.ts'
import type { Mesh } from '../../../mesh/node/index.ts'
import type { OpenCluster } from '../../cluster/cluster.ts'
import type { MemberOptions } from '../../cluster/flags.ts'
import type { CreatedCluster } from '../../cluster/join-or-create.ts'
import type { Started } from '../../framework/feature.ts'

/** The secrets that are shown when a start on a terminal has created the cluster. */
export interface FirstSecrets extends CreatedCluster {
  joinToken: string
}

interface Needs {
  options: MemberOptions
  liveKeyring: LiveKeyring
  created?: CreatedCluster
  mesh: Mesh
  cluster: OpenCluster
}

/** The limits of the join token that the first node shows. */
const firstToken = { ttlMs: 24 * 3600_000, uses: 16 }

/** Provides the first join token and the recovery key to the user who has just created a cluster. */
export async function start(node: Needs): Promise<Started<{ firstSecrets?: FirstSecrets }>> {
  if (node.created === undefined || !node.options.showsSecrets) return { gives: {} }
  return { gives: { firstSecrets: { ...node.created, joinToken: await node.cluster.createToken(firstToken) } } }
}
