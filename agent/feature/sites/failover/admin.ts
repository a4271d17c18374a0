import type { Client } from '../../../../api/client/client.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { isEdgeNode, silentEdgesOf } from '../../../../api/object/edge-node.ts'
import { silentNeighboursOf, verdictOf } from '../../../../api/object/site.ts'
import { configmaps, nodes } from '../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../api/schema/generated/types/core-v1.ts'
import {
  failoverConfigMap,
  failoverSchema,
  failoverSettings,
} from '../../../control/controller/node/failover-settings.ts'
import { verdictTimeAnnotation } from '../../../control/object/failed-over.ts'
import { nameOf } from '../../../control/object/meta.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import type { FailoverChange, FailoverConfiguration, FailoverStatus, NeighbourStatus } from './rpc.ts'

/** Reads this node's copy, so that it also works without quorum. */
export async function failoverStatus(client: Client, neighbours: NeighbourStatus[]): Promise<FailoverStatus> {
  const fieldSelector = `metadata.name=${failoverConfigMap}`
  const stored = await client.resource(configmaps, settingsNamespace).list({ fieldSelector, resourceVersion: '0' })
  const { items } = await client.resource(nodes).list({ resourceVersion: '0' })
  const judged = items.flatMap((node) => {
    const [name, verdict] = [nameOf(node), verdictOf(node)]
    if (!verdict) return []
    const reportOf = isEdgeNode(node) ? silentEdgesOf : silentNeighboursOf
    const reportedBy = items.filter((other) => reportOf(other).includes(name)).map(nameOf)
    return { name, verdict, since: node.metadata?.annotations?.[verdictTimeAnnotation], reportedBy }
  })
  return { ...configurationOf(stored.items[0]), neighbours, nodes: judged }
}

export async function setFailover(client: Client, change: FailoverChange): Promise<FailoverConfiguration> {
  const data: Record<string, string> = {}
  for (const key of ['enabled', 'loneNodeToleration'] as const) if (change[key] !== undefined) data[key] = change[key]
  const [problem] = failoverSchema.inspect(data).problems
  if (problem) throw new AdminRefusal(`${problem.key}: ${problem.message}`)
  const stored = client.resource(configmaps, settingsNamespace)
  try {
    return configurationOf(await stored.create({ metadata: { name: failoverConfigMap }, data }))
  } catch (error) {
    if (!isReason(error, 'AlreadyExists')) throw error
    return configurationOf(await stored.patch(failoverConfigMap, { data }, { type: 'merge' }))
  }
}

function configurationOf(configMap: ConfigMap | undefined): FailoverConfiguration {
  const { isEnabled, loneNodeTolerationMs } = failoverSettings(configMap)
  return { enabled: isEnabled, loneNodeTolerationSeconds: loneNodeTolerationMs / 1000 }
}
