import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import { ingresses, services } from '../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../api/schema/generated/types/core-v1.ts'
import { within } from '../../../../mesh/clock/deadline.ts'
import type { PeerKey } from '../../../../mesh/link/links.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { linkedMembers, type Peer } from '../../../framework/peer-rpc.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { bestObservations } from './best-observations.ts'
import { maxAddresses } from './judge.ts'
import { AddressMetrics } from './metrics.ts'
import { AddressObserver } from './observer.ts'
import { addressStatesCall, edgeOutagesCall, edgeRepeatMs, maxEdgeOutages, readStates } from './peer-rpc.ts'
import { listAddressesCall } from './rpc.ts'
import type { AddressState, AddressStates } from './shared/address-state.ts'
import { outageWarnings } from './warnings.ts'
import { withWorkloads, workloadsBehind } from './workloads.ts'

interface Needs {
  assignment: NodeAssignment
  mesh: Mesh
  cluster: OpenCluster
  localApi: LocalApi
  siteHints: { branchView?: ClusterView }
  networkAccess: NetworkAccess
  neighbours: { quietMs(node: string): number | undefined }
  log: Logger
}

/** One lost ARP request does not mean that a host is down. */
const hostDownMs = 2000
const gateways = { group: 'gateway.networking.k8s.io', resource: 'gateways' }

export async function start(node: Needs): Promise<Started<{ addressStates: AddressStates }>> {
  const { mesh, localApi, neighbours } = node
  const { membership } = node.cluster
  const { clock, links, tunnels } = mesh
  const observer = new AddressObserver({
    nodeName: node.assignment.nodeName,
    access: node.networkAccess,
    clock,
    log: node.log.child('addresses'),
    workloadsOf: (service) => workloadsBehind(service, node.siteHints.branchView ?? localApi.registry.view()),
    isHostDown(name) {
      const quietMs = neighbours.quietMs(name)
      return quietMs === undefined ? undefined : quietMs >= hostDownMs
    },
  })
  const ofEdges = new Map<PeerKey, { outages: AddressState[]; atMs: number }>()
  addressStatesCall.serve(tunnels, async () => [...observer.current()])
  edgeOutagesCall.serve(tunnels, async (sent, edge) => {
    ofEdges.set(edge, { outages: readStates(sent, mesh.nameOf(edge) ?? '', maxEdgeOutages), atMs: clock.monotonicMs() })
  })
  const edgeOutages = (): AddressState[] => {
    for (const [edge, { atMs }] of ofEdges) {
      const isHeard = membership.edge(edge) !== undefined && !membership.gone.includes(edge)
      if (!isHeard || clock.monotonicMs() - atMs > 2 * edgeRepeatMs) ofEdges.delete(edge)
    }
    return [...ofEdges.values()]
      .flatMap(({ outages }) => outages)
      .flatMap((one) => withWorkloads(one, localApi.registry.view()))
  }
  /** Other sites may publish what this one does not. */
  const isAnyPublished = (): boolean => {
    const view = localApi.registry.view()
    const hasRoutes = [ingresses, gateways].some((ref) => view.list(ref).length > 0)
    return hasRoutes || (view.list(services) as Service[]).some(({ spec }) => spec?.type === 'LoadBalancer')
  }
  const listAll = async (): Promise<AddressState[]> => {
    if (observer.list().length === 0 && !isAnyPublished()) return []
    const others = linkedMembers({ links, members: () => membership.nodes }).filter(({ key }) => key !== links.self)
    const ask = ({ key, name }: Peer): Promise<AddressState[]> =>
      within(addressStatesCall.timeoutMs, addressStatesCall.ask(tunnels, key, {}), () => new Error('late'))
        .then((response) => readStates(response, name, maxAddresses))
        // The node has failed, or is still starting. What only it could observe stays unknown.
        .catch(() => [])
    const ofOthers = (await Promise.all(others.map(ask))).flat()
    return bestObservations([...observer.current(), ...ofOthers])
  }
  const metrics = new AddressMetrics(observer)
  return {
    metrics: () => metrics.samples(),
    gives: { addressStates: observer },
    stop: () => observer.stop(),
    warnings: () => outageWarnings([...observer.outages(), ...edgeOutages()]),
    admin: [handle(listAddressesCall, listAll)],
  }
}
