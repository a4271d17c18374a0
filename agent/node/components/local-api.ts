import type { LocalApi } from '../../../api/local/local-api.ts'
import { startLocalApi } from '../../../api/local/local-api.ts'
import type { CustomResourceDefinition } from '../../../api/schema/generated/types/apiextensions-v1.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../mesh/node/index.ts'
import type { Store } from '../../../mesh/store/store.ts'
import type { ClusterAddresses } from '../../cluster/assignment/cluster-addresses.ts'
import type { NodeAssignment } from '../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../cluster/cluster.ts'
import { countedClient } from '../../framework/client-metrics.ts'
import type { Feature, Started } from '../../framework/feature.ts'
import { type DeclaredState, loadState } from '../../framework/state/declaration.ts'
import { nodePorts } from '../../network/address/frontend.ts'
import { firstObjectPlugin } from './first-object.ts'

interface Needs {
  /** All of them, also those that start later. */
  features: readonly Feature[]
  assignment: NodeAssignment
  addresses: ClusterAddresses
  mesh: Mesh
  cluster: OpenCluster
  log: Logger
}

/** The Kubernetes API for this process; `api` serves it to others. */
export async function start({
  features,
  assignment,
  addresses,
  mesh,
  cluster,
  log,
}: Needs): Promise<
  Started<{ declared: DeclaredState; localApi: LocalApi; startLocalApiOn(store: Store): Promise<LocalApi> }>
> {
  const declared = await loadState(features, {
    clusterDomain: assignment.clusterDomain,
    dnsAddress: addresses.dns,
  })
  const startLocalApiOn = async (
    store: Store,
    standInCrds?: readonly CustomResourceDefinition[],
  ): Promise<LocalApi> => {
    const api = await startLocalApi({
      store,
      clock: mesh.consensus.clock,
      log: log.child('api'),
      peer: assignment.nodeName,
      ranges: {
        clusterCidr: assignment.serviceCidr,
        secondaryCidr: () => assignment.secondary?.serviceCidr,
        nodePorts,
      },
      checks: declared.checks,
      edgeConfigMaps: declared.edgeConfigMaps,
      standInCrds,
    })
    return { ...api, client: (user) => countedClient(api.client(user), user) }
  }
  const onDemand = declared.crds.filter(({ enable }) => enable)
  const standIns = (await Promise.all(onDemand.map(({ load }) => load()))).flatMap(({ crds }) => crds)
  const localApi = await startLocalApiOn(cluster.apiStore, standIns)
  const { registry } = localApi
  for (const module of await Promise.all(features.map((feature) => feature.admission?.())))
    for (const plugin of module?.admissionPlugins(registry) ?? []) registry.admission.add(plugin)
  registry.admission.add(firstObjectPlugin(localApi, onDemand))
  return { gives: { declared, localApi, startLocalApiOn }, stop: () => localApi.stop() }
}
