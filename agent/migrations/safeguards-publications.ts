/** Finds, in stored objects alone, the publications that would refuse clients. Pure. */

import type { KubernetesObject } from '../../api/object/object.ts'
import type { ResourceRef } from '../../api/object/resource-ref.ts'
import type { ClusterView } from '../../api/resource/definition.ts'
import { endpointslices, ingresses, services } from '../../api/schema/generated/resources.ts'
import type { Service, ServicePort } from '../../api/schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../api/schema/generated/types/discovery-v1.ts'
import { keyOf, splitKey } from '../control/object/meta.ts'
import { HostOwners } from '../feature/network/ingress/index.ts'
import { withPolicies } from '../feature/network/publish/client-policies.ts'
import { type Published, requestedRoutes } from '../feature/network/publish/publication.ts'
import type { Endpoint } from '../feature/network/publish/tunnel-client.ts'
import { rangeOf, subtract } from '../network/policy/ranges.ts'

/** One sentence, with the remedy, for each published name without an owner and each port whose clients a NetworkPolicy limits. */
export function publishRefusals(view: ClusterView): string[] {
  const owners = new HostOwners({
    list: <T extends KubernetesObject>(ref: ResourceRef<T>, namespace?: string) =>
      view.list(ref, namespace) as unknown as T[],
    get<T extends KubernetesObject>(ref: ResourceRef<T>, key: string) {
      const { namespace, name } = splitKey(key)
      return view.get(ref, namespace, name)?.object as T | undefined
    },
  })
  return [ingresses, services].flatMap((ref) =>
    view.list(ref).flatMap((object) =>
      requestedRoutes({ kind: ref.kind, object } as Published).flatMap((wanted) => {
        if (typeof wanted === 'string') return []
        const { route, to } = wanted
        const subject = `the ${ref.kind} ${keyOf(object)}`
        if (typeof route === 'string')
          return owners.hasOwner(route)
            ? []
            : `${subject} publishes ${route}, but no Ingress or route has that host: add it to one`
        return limitsClients(view, object as Service, to!)
          ? `${subject} publishes port ${route}, whose clients its pods' NetworkPolicies limit: admit the clients with an ipBlock`
          : []
      }),
    ),
  )
}

function limitsClients(view: ClusterView, service: Service, port: ServicePort): boolean {
  return endpointsOf(view, service, port).some((endpoint) => {
    const { admits } = withPolicies(view, service, endpoint)
    return admits !== undefined && subtract(rangeOf('0.0.0.0/0')!, admits).length > 0
  })
}

/** A Service that has no endpoints at the moment gets a placeholder, which is judged by the Service's selector. */
function endpointsOf(
  view: ClusterView,
  { metadata }: Service,
  { name = '', port, targetPort }: ServicePort,
): Endpoint[] {
  const slices = (view.list(endpointslices, metadata!.namespace) as unknown as EndpointSlice[]).filter(
    (slice) => slice.metadata?.labels?.['kubernetes.io/service-name'] === metadata!.name,
  )
  const found = slices.flatMap(({ ports, endpoints }) => {
    const target = ports?.find((one) => (one.name ?? '') === name)?.port
    return target ? (endpoints ?? []).map(({ addresses }) => ({ address: addresses[0]!, port: target })) : []
  })
  return found.length > 0 ? found : [{ address: '0.0.0.0', port: typeof targetPort === 'number' ? targetPort : port }]
}
