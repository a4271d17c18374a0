import { keyOf } from '../../../../../api/client/reflector.ts'
import { claimedHosts } from '../../../../../api/object/host-claims.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { nodes, services } from '../../../../../api/schema/generated/resources.ts'
import { isServedByNodes } from '../../../../network/services/service-frontends.ts'
import { poolAddresses } from '../gateway/sites.ts'
import { ingressPorts } from '../ingresses/planner.ts'
import { anyHost } from '../model/hosts.ts'
import type { Objects } from '../model/plan-input.ts'
import type { SitePlan } from '../plan/site-plans.ts'
import type { Overview } from '../shared/overview.ts'
import { isReady, Proxies } from './addresses.ts'
import { gatewayAddresses, problemsOf } from './conditions.ts'
import { unreadyBackends } from './unready.ts'
import { whyUnserved } from './unserved.ts'

/** @param failure why this node cannot apply its routes */
export function overviewOf(
  { site, plan, covers }: SitePlan,
  objects: Objects,
  failure?: { nodeName: string; message: string },
): Overview[] {
  const isAffected = failure && (!site || site === siteOf(objects.get(nodes, failure.nodeName)))
  const proxies = new Proxies(objects, site)
  const problems = Map.groupBy(problemsOf(plan, proxies), ({ object }) => object)
  const ready = objects.list(nodes).filter((node) => isReady(node) && (!site || siteOf(node) === site))
  const ofPools = new Set(objects.list(services, 'kube-system').filter(isServedByNodes).flatMap(poolAddresses))
  const unserved = ({ metadata }: KubernetesObject, addresses: string[]): string[] =>
    site && ready.length === 0
      ? [`no node of the site ${site} is ready`]
      : whyUnserved(
          ready,
          metadata?.namespace ?? '',
          addresses.filter((address) => ofPools.has(address)),
          site !== undefined,
        )
  const row = (object: KubernetesObject, addresses: string[], hosts = [anyHost]): Overview => ({
    kind: object.kind!,
    name: keyOf(object),
    hosts: [...new Set(hosts)],
    addresses,
    problems: [
      ...(problems.get(object)?.map(({ message }) => message) ?? []),
      ...(isAffected ? [`${failure.nodeName} cannot apply routes: ${failure.message}`] : []),
      ...unserved(object, addresses),
      ...unreadyBackends(object, objects, !problems.has(object)),
    ],
  })
  const shared = proxies.addresses(Object.values(ingressPorts))
  return [
    ...plan.ingresses.filter(covers).map((ingress) =>
      row(
        ingress,
        shared,
        ingress.spec?.rules?.map(({ host }) => host || anyHost),
      ),
    ),
    ...plan.ingressRoutes.filter(covers).map((route) => row(route, shared, claimedHosts(route))),
    ...plan.gateways
      .filter(({ gateway }) => covers(gateway))
      .map((one) =>
        row(
          one.gateway,
          gatewayAddresses(one, proxies),
          one.listeners.map(({ host }) => host),
        ),
      ),
    ...plan.routes.filter(({ route }) => covers(route)).map(({ route }) => row(route, [], route.spec.hostnames)),
  ]
}
