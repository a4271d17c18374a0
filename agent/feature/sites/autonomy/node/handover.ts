/** When the components of a node may start to use the other store. Pure. */
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import { endpointslices, nodes, pods } from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Endpoint, EndpointSlice } from '../../../../../api/schema/generated/types/discovery-v1.ts'

/** Whether the members have written their statuses since the branch opened. Before that, controllers would take running pods for unavailable. */
export function haveReported(branch: ClusterView, members: ReadonlySet<string>, openedAt: number): boolean {
  if ([...members].some((name) => (branch.get(nodes, '', name)?.revision ?? 0) <= openedAt)) return false
  return (branch.list(pods, '') as Pod[]).every(
    ({ spec, status }) => !members.has(spec?.nodeName ?? '') || status?.phase !== 'Pending' || status.containerStatuses,
  )
}

/** Whether main routes to all the members' pods that were ready on the branch, except those that main has deleted. */
export function hasEndpointsOf(main: ClusterView, branch: ClusterView, members: ReadonlySet<string>): boolean {
  const routed = readyEndpoints(main, members)
  return [...readyEndpoints(branch, members)].every(([key, { targetRef }]) => {
    const pod = main.get(pods, targetRef?.namespace ?? '', targetRef?.name ?? '')?.object
    // A StatefulSet's pod of another uid is about to be replaced by the site's pod.
    return (
      routed.has(key) || !pod || (pod.metadata.uid === targetRef?.uid && pod.metadata.deletionTimestamp !== undefined)
    )
  })
}

/** By Service and pod. */
function readyEndpoints(view: ClusterView, members: ReadonlySet<string>): Map<string, Endpoint> {
  const ready = new Map<string, Endpoint>()
  for (const { metadata, endpoints } of view.list(endpointslices, '') as unknown as EndpointSlice[]) {
    for (const endpoint of endpoints ?? []) {
      if (endpoint.conditions?.ready === false || !members.has(endpoint.nodeName ?? '')) continue
      ready.set(`${metadata?.labels?.['kubernetes.io/service-name']} ${endpoint.targetRef?.uid}`, endpoint)
    }
  }
  return ready
}
