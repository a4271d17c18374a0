import { keyOf } from '../../../../../api/client/reflector.ts'
import { claimedHosts } from '../../../../../api/object/host-claims.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { ingressPorts } from '../ingresses/planner.ts'
import { anyHost } from '../model/hosts.ts'
import type { Objects } from '../model/plan-input.ts'
import type { Plan } from '../plan/plan.ts'
import type { Overview } from '../shared/overview.ts'
import { Proxies } from './addresses.ts'
import { gatewayAddresses, problemsOf } from './conditions.ts'

export function overviewOf(plan: Plan, objects: Objects): Overview[] {
  const proxies = new Proxies(objects)
  const problems = Map.groupBy(problemsOf(plan, proxies), ({ object }) => object)
  const row = (object: KubernetesObject, addresses: string[], hosts = [anyHost]): Overview => ({
    kind: object.kind!,
    name: keyOf(object),
    hosts: [...new Set(hosts)],
    addresses,
    problems: problems.get(object)?.map(({ message }) => message) ?? [],
  })
  const shared = proxies.addresses(Object.values(ingressPorts))
  return [
    ...plan.ingresses.map((ingress) =>
      row(
        ingress,
        shared,
        ingress.spec?.rules?.map(({ host }) => host || anyHost),
      ),
    ),
    ...plan.ingressRoutes.map((route) => row(route, shared, claimedHosts(route))),
    ...plan.gateways.map((one) =>
      row(
        one.gateway,
        gatewayAddresses(one, proxies),
        one.listeners.map(({ host }) => host),
      ),
    ),
    ...plan.routes.map(({ route }) => row(route, [], route.spec.hostnames)),
  ]
}
