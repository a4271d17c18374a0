import type { ClientFactory } from '../../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { verdictOf } from '../../../../api/object/site.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import type { AllowRule } from '../../../network/host-firewall/chain.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import type { Gives } from './neighbours.ts'
import { failoverStatusCall, setFailoverCall } from './rpc.ts'

interface Needs extends Pick<Gives, 'neighbourStatus'> {
  assignment: { nodeName: string }
  siteClient: ClientFactory
  localApi: LocalApi
  networkAccess: NetworkAccess
  /** From the feature `fencing`, which starts before the host's firewall can be changed. */
  followGuardRules(listener: (rules: AllowRule[]) => void): () => void
}

export async function start(node: Needs): Promise<Started> {
  const client = node.siteClient(`system:node:${node.assignment.nodeName}`)
  const admin = () => import('./admin.ts')
  const unfollow = node.followGuardRules((rules) => node.networkAccess.admit('guard', rules))
  return {
    stop: async () => unfollow(),
    metrics: () => [
      ...['linked', 'probing', 'silent'].map((state) => {
        const count = node.neighbourStatus().filter((neighbour) => neighbour.state === state).length
        return gauge('skein_failover_neighbours', 'Neighbours that this node watches.', count, { state })
      }),
      ...['dead', 'cut-off', 'lost'].map((verdict) => {
        const count = node.networkAccess.nodes().filter((one) => verdictOf(one) === verdict).length
        return gauge('skein_failover_nodes', 'Nodes that are dead, cut off or lost.', count, { verdict })
      }),
    ],
    admin: [
      handle(failoverStatusCall, async () => (await admin()).failoverStatus(client, node.neighbourStatus())),
      handle(setFailoverCall, async (change) =>
        (await admin()).setFailover(node.localApi.client('system:skein:failover'), change),
      ),
    ],
  }
}
