/** The objects that the leader creates for the proxy: classes, and the Services that hold addresses. */

import type { Client } from '../../../../../api/client/client.ts'
import { keyOf } from '../../../../../api/client/reflector.ts'
import { boundSiteLabel, boundSiteOf } from '../../../../../api/object/site.ts'
import { ingressclasses, namespaces, services } from '../../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { serviceNameOf } from '../gateway/listeners.ts'
import { controllerName, ownClassName } from '../model/classes.ts'
import { type Gateway, gatewayclasses, gatewayGroup, gateways } from '../model/gateway-kinds.ts'
import { sharedSite } from '../model/model.ts'
import { proxyServiceName, sitesWithRoutes } from '../model/site-view.ts'
import { clusterFamilies } from '../model/source-address.ts'
import type { Plan } from '../plan/plan.ts'
import type { SitePlan } from '../plan/site-plans.ts'
import type { WatchedObjects } from '../watch/watched-objects.ts'
import type { Proxies } from './addresses.ts'
import { servedPorts } from './conditions.ts'
import { siteOfSharedService } from './shared-service.ts'

export type Write = (client: Client) => Promise<unknown>

const namespace = 'kube-system'
/** Each node delivers traffic for such a Service's addresses to its own proxy. */
const servedByNodes = 'skein.local/served-by-nodes'
const gatewayAnnotation = 'skein.local/gateway'

export function* classWrites(plan: Plan, objects: WatchedObjects): Generator<Write> {
  const metadata = { name: ownClassName }
  // Not marked as the default class, which is left to any controller that the user installs.
  if (plan.ingresses.length > 0 && !objects.get(ingressclasses, ownClassName)) {
    yield (client) => client.resource(ingressclasses).create({ metadata, spec: { controller: controllerName } })
  }
  const isNamed = objects.list(gateways).some(({ spec }) => spec.gatewayClassName === ownClassName)
  if (isNamed && !objects.get(gatewayclasses, ownClassName)) {
    const ref = objects.served(gatewayclasses)
    yield (client) =>
      client
        .resource(ref)
        .create({ apiVersion: `${gatewayGroup}/${ref.version}`, kind: ref.kind, metadata, spec: { controllerName } })
  }
}

export function* serviceWrites(
  { site: ownSite, plan, covers }: SitePlan,
  objects: WatchedObjects,
  proxies: Proxies,
): Generator<Write> {
  function* keep(name: string, wanted: number[], more: Service = {}, site = ownSite): Generator<Write> {
    const service = objects.get(services, `${namespace}/${name}`)
    if (service && !service.metadata?.labels?.[servedByNodes]) return
    // A namespace was bound or unbound.
    if (service && service.metadata?.labels?.[boundSiteLabel] !== site) {
      const patch = { metadata: { labels: { [boundSiteLabel]: site ?? null } } }
      yield (client) => client.resource(services, namespace).patch(name, patch, { type: 'merge' })
      return
    }
    // Leaves out a port that another program uses on some node, because the Service would expose that program.
    const numbers = wanted
      .filter((port) => proxies.serves(port) && !proxies.obstacle(port))
      .sort((one, other) => one - other)
    if (numbers.length === 0) {
      // The Service stays, to keep its address for the next route, unless it now exposes another program.
      if (service?.spec?.ports?.some(({ port }) => proxies.obstacle(port))) yield remove(service)
      return
    }
    const ports = numbers.map((port) => ({ name: `port-${port}`, protocol: 'TCP', port, targetPort: port }))
    const kind = { type: 'LoadBalancer', loadBalancerClass: 'skein.local/pool', allocateLoadBalancerNodePorts: false }
    const dualStack = clusterFamilies(objects).length > 1 && { ipFamilyPolicy: 'PreferDualStack' }
    const spec = { ...(service?.spec ?? kind), ...dualStack, ...more.spec, ports }
    const metadata = {
      name,
      labels: { [servedByNodes]: 'true', ...(site && { [boundSiteLabel]: site }) },
      ...more.metadata,
    }
    if (!service) yield (client) => client.resource(services, namespace).create({ metadata, spec })
    else if (!Bun.deepEquals(service.spec, spec))
      yield (client) => client.resource(services, namespace).update({ ...service, spec })
  }
  const sharedPorts = [...plan.ports].flatMap(([port, { sites }]) => (sites.has(sharedSite) ? port : []))
  const holder = siteOfSharedService(objects)
  if (holder === undefined || (ownSite ?? holder) !== holder) yield* keep(proxyServiceName(ownSite), sharedPorts)
  // The holder's plan includes the unprotected routes. It has no plan while it has no routes.
  else if (ownSite || !sitesWithRoutes(objects).has(holder)) yield* keep(proxyServiceName(), sharedPorts, {}, holder)
  for (const planned of plan.gateways) {
    const { gateway, isShared, service } = planned
    if (!covers(gateway) || (isShared && !service)) continue
    yield* keep(serviceNameOf(gateway), servedPorts(planned), {
      metadata: { annotations: { [gatewayAnnotation]: keyOf(gateway) } },
      spec: { loadBalancerIP: gateway.spec.addresses?.[0]?.value || undefined },
    })
  }
}

/** A site's Service keeps its address for as long as the site has a bound namespace. */
export function* serviceRemovals(objects: WatchedObjects): Generator<Write> {
  const isOurs = ({ spec }: Gateway): boolean =>
    objects.get(gatewayclasses, spec.gatewayClassName)?.spec.controllerName === controllerName
  const needed = new Set([
    ...objects.list(gateways).filter(isOurs).map(serviceNameOf),
    ...objects.list(namespaces).map((one) => proxyServiceName(boundSiteOf(one))),
  ])
  for (const service of objects.list(services, namespace)) {
    const { name, annotations, labels } = service.metadata!
    if (labels?.[servedByNodes] && (annotations?.[gatewayAnnotation] || labels[boundSiteLabel]) && !needed.has(name!))
      yield remove(service)
  }
}

function remove({ metadata }: Service): Write {
  return (client) =>
    client.resource(services, namespace).delete(metadata!.name!, { preconditions: { uid: metadata!.uid } })
}
