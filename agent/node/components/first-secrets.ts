import type { Keyring } from '../../../mesh/identity/keyring.ts'
import { createJoinToken } from '../../cluster/admin.ts'
import type { OpenCluster } from '../../cluster/cluster.ts'
import type { CreatedCluster } from '../../cluster/enter.ts'
import type { MemberOptions } from '../../cluster/flags.ts'
import type { Mesh } from '../../cluster/mesh.ts'
import type { Started } from '../../framework/feature.ts'

/** What a person is to be shown, when this start made the cluster and someone looks on. Secrets. */
export interface FirstSecrets extends CreatedCluster {
  joinToken: string
}

interface Needs {
  options: MemberOptions
  keyring: Keyring
  created?: CreatedCluster
  mesh: Mesh
  cluster: OpenCluster
}

/** Of the token that the first node shows. */
const firstToken = { ttlMs: 24 * 3600_000, uses: 16 }

/** The first token, and the recovery key, for who has just made a cluster. */
export async function start(node: Needs): Promise<Started<{ firstSecrets?: FirstSecrets }>> {
  if (node.created === undefined || !node.options.showsSecrets) return { gives: {} }
  return { gives: { firstSecrets: { ...node.created, joinToken: await createJoinToken(node, firstToken) } } }
}
