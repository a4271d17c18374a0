import type { Client } from '../../../../../../api/client/client.ts'
import type { Peers } from '../../../../../framework/peer-rpc.ts'
import type { Evidence } from '../../decision/inventory.ts'
import type { HolderReports } from '../../holder/report.ts'
import type { Fills } from './fills.ts'

/** What conversions, clones and restores use of the node on which they create a volume. */
export interface SourceContext {
  nodeName: string
  /** The folder of this node's local-path volumes. */
  storage: string
  client: Client
  peers: Pick<Peers, 'tunnels' | 'members'>
  /** Whether the node is a member, or a former member that nobody has given up. */
  isKnown(node: string): boolean
  /** Whether the cluster's upgrade is confirmed. */
  isUpgraded(): boolean
  possibleHolders(): string[]
  holders: HolderReports
  clusterVolumes: {
    list(nodes: readonly string[]): Promise<{
      volumes: Evidence['folders']
      trash: Evidence['trash']
      unanswered: { node: string }[]
    }>
  }
  fills: Fills
}
