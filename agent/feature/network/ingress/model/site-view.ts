/** The routes of a bound namespace exist only in its site, so several sites can serve the same host. Pure. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { boundSiteOf } from '../../../../../api/object/site.ts'
import { ingresses, namespaces } from '../../../../../api/schema/generated/resources.ts'
import { parentKey } from './attachment.ts'
import { gateways, type Route, routeKinds } from './gateway-kinds.ts'
import type { ClaimingObjects } from './host-owners.ts'
import { digestOf } from './model.ts'
import type { Objects } from './plan-input.ts'
import { ingressRouteKinds } from './traefik-kinds.ts'

const routingKinds: readonly ResourceRef[] = [ingresses, gateways, ...routeKinds, ...ingressRouteKinds]

/** The Service in kube-system that gets a pool address, if there is a pool, for the routes at the nodes' addresses. */
export function proxyServiceName(site?: string): string {
  if (site === undefined) return 'skein-ingress'
  // A Service's name has at most 63 characters, like a site's.
  return `skein-ingress-${site.length < 50 ? site : digestOf(site)}`
}

/** The site of the object's namespace. A route of another namespace belongs to a site if all its Gateways do. */
export function routeSiteOf(objects: ClaimingObjects, object: KubernetesObject): string | undefined {
  const siteOfKey = (key = ''): string | undefined => boundSiteOf(objects.get(namespaces, key.split('/')[0]!))
  const route = object as Route
  const ofParents = new Set(route.spec?.parentRefs?.map((parent) => siteOfKey(parentKey(route, parent))))
  return siteOfKey(object.metadata?.namespace) ?? (ofParents.size === 1 ? [...ofParents][0] : undefined)
}

export const sitesWithRoutes = (objects: ClaimingObjects): Set<string> =>
  new Set(routingKinds.flatMap((ref) => objects.list(ref)).flatMap((object) => routeSiteOf(objects, object) ?? []))

/** Without the routes of other sites. Without a site, it lists the routes that all nodes serve. */
export function seenFrom(site: string | undefined, objects: ClaimingObjects & Partial<Objects>): Objects {
  return {
    get: (ref, key) => objects.get(ref, key),
    slicesOf: (key) => objects.slicesOf?.(key) ?? [],
    list(ref, namespace) {
      const all = objects.list(ref, namespace)
      return routingKinds.includes(ref) ? all.filter((object) => (routeSiteOf(objects, object) ?? site) === site) : all
    },
  }
}
