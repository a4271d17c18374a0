/** The hosts of a plan, with the addresses and Services that each depends on. Pure. */
import { keyOf } from '../../../../../api/client/reflector.ts'
import { claimedHosts } from '../../../../../api/object/host-claims.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import type { PublishedRoute } from '../../../../network/ownership/publications.ts'
import { poolAddresses } from '../gateway/sites.ts'
import { ingressPorts } from '../ingresses/planner.ts'
import { anyHost } from '../model/hosts.ts'
import type { Rule } from '../model/model.ts'
import type { Objects } from '../model/plan-input.ts'
import { routeSiteOf } from '../model/site-view.ts'
import type { Plan } from '../plan/plan.ts'
import { proxyService, siteOfSharedService } from './shared-service.ts'
import { backendKeys } from './unready.ts'

type HostBackends = [host: string | undefined, backends: string[]]

const poolKeyOf = (service: Service | undefined): string | undefined =>
  poolAddresses(service).length > 0 ? keyOf(service!) : undefined

const servicesOf = (rules: readonly Pick<Rule, 'targets'>[]): string[] =>
  rules.flatMap(({ targets }) => targets.flatMap(({ to }) => (typeof to === 'number' ? [] : to.name.split(':')[0]!)))

export function publishedRoutes(plan: Plan, objects: Objects): PublishedRoute[] {
  const sites = [...plan.ports.values()].flatMap((port) => [...port.sites.values()])
  const ruleLists = sites.flatMap(({ hosts }) =>
    [...hosts.values()].flatMap(({ rules, fallback }) => [rules, fallback]),
  )
  const streams = sites.flatMap((site) => [...site.streams.values()])
  // A Service that the planner has refused gets no requests, however ready it is.
  const routed = new Set([...new Set(ruleLists), streams].flatMap(servicesOf))
  const sharingSite = siteOfSharedService(objects)
  const sharedPool = (object: KubernetesObject): string | undefined => {
    const site = routeSiteOf(objects, object)
    return poolKeyOf(proxyService(objects, site === sharingSite ? undefined : site))
  }
  const routesOf = (object: KubernetesObject, hosts: HostBackends[], port: number, poolService = sharedPool(object)) =>
    [...Map.groupBy(hosts, ([host]) => (host && host !== anyHost ? host : undefined))].flatMap(([host, entries]) => {
      const named = [...new Set(entries.flatMap(([, backends]) => backends))]
      return named.length > 0
        ? { object, host, port, poolService, backends: named.filter((key) => routed.has(key)) }
        : []
    })
  return [
    ...plan.ingresses.flatMap((ingress) =>
      routesOf(ingress, hostsOfIngress(ingress), ingressPorts[ingress.spec?.tls?.length ? 'tls' : 'plain']),
    ),
    ...plan.ingressRoutes.flatMap((route) => {
      const [hosts, backends] = [claimedHosts(route), backendKeys(route, true)]
      const port = ingressPorts[route.spec?.tls ? 'tls' : 'plain']
      return routesOf(route, hosts.length > 0 ? hosts.map((host) => [host, backends]) : [[undefined, backends]], port)
    }),
    ...plan.gateways.flatMap(({ gateway, listeners, isShared, service, refusal }) => {
      if (refusal || !(isShared || poolKeyOf(service))) return []
      const served = listeners.filter(({ isServed }) => isServed)
      const attached = served.flatMap((listener) => [...listener.attached.values()])
      const hosts = attached.flatMap(({ hosts, rules }) => hosts.map((host): HostBackends => [host, servicesOf(rules)]))
      return routesOf(gateway, hosts, served[0]?.spec.port ?? 0, poolKeyOf(service))
    }),
  ]
}

function hostsOfIngress({ metadata, spec }: Ingress): HostBackends[] {
  const rules = spec?.rules?.length ? spec.rules : [{}]
  return rules.map(({ host, http }) => {
    const backends = http?.paths.map(({ backend }) => backend) ?? [spec?.defaultBackend]
    return [host, backends.flatMap((one) => (one?.service ? `${metadata!.namespace}/${one.service.name}` : []))]
  })
}
