import type { Client } from '../../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { holdersOf, type ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { NodeDetails } from '../../../../cluster/rpc.ts'
import type { SiteLogs } from '../../../../framework/state/site-logs.ts'
import type { ClusterVolumes } from '../cluster-volumes.ts'
import type { Holders } from '../holder/holders.ts'
import type { NodeLookup } from './health.ts'

export interface Sources {
  nodeName: string
  client: Client
  /** Follows the site's branch while one is open. */
  siteClient?: Client
  siteLogs?: SiteLogs
  holders: Holders
  clusterVolumes: ClusterVolumes
  nodeNames(): string[]
  nodeDetails?(): Promise<NodeDetails[] | undefined>
  isEdge(node: string): boolean
  possibleHolders(): string[]
  /** Bytes by the name of a `local-path` folder. */
  folderUsage(node: string): Promise<Record<string, number | undefined>>
}

/** Reads this node's replica, which needs no quorum and sends nothing. */
export const locally = { resourceVersion: '0' }

export async function holderNodes(client: Client, volumes: readonly ReplicatedVolume[]): Promise<NodeLookup> {
  const names = [
    ...new Set(
      volumes.flatMap(({ status }) => [
        ...holdersOf(status),
        ...(status.lostWrites ?? []).flatMap(({ from }) => from ?? []),
      ]),
    ),
  ]
  const read = async (name: string) =>
    [name, await client.resource(nodes).get(name, locally).catch(ignoreNotFound)] as const
  const found = new Map(await Promise.all(names.map(read)))
  return (name) => found.get(name)
}
