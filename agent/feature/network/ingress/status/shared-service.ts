/** Protecting a namespace must not change the pool address of its routes, so a site may take over the Service that has it. Pure. */
import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { boundSiteLabel, boundSiteOf, siteOf } from '../../../../../api/object/site.ts'
import { namespaces, nodes, services } from '../../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isOnNetwork } from '../../../../network/ownership/announcement-plan.ts'
import { poolAddresses } from '../gateway/sites.ts'
import type { Objects } from '../model/plan-input.ts'
import { proxyServiceName, sitesWithRoutes } from '../model/site-view.ts'

export const proxyService = (objects: Objects, site?: string): Service | undefined =>
  objects.get(services, `kube-system/${proxyServiceName(site)}`)

/**
 * The site whose routes use the Service of the unprotected routes, instead of one of their own. Only its nodes announce the address
 * then, and they serve both kinds of route. So it must be the only site that announces the address when its first route appears.
 * It keeps the Service while it has a protected namespace, also after other sites have joined.
 */
export function siteOfSharedService(objects: Objects): string | undefined {
  const shared = proxyService(objects)
  const [address] = poolAddresses(shared)
  if (address === undefined) return undefined
  const holder = shared?.metadata?.labels?.[boundSiteLabel]
  if (holder !== undefined) {
    const isBound = objects.list(namespaces).some((namespace) => boundSiteOf(namespace) === holder)
    return isBound && !proxyService(objects, holder) ? holder : undefined
  }
  const near = objects.list(nodes).filter((node) => isOnNetwork(node, address))
  // Any server may announce an address that is on no node's network, by BGP.
  const announcing = near.length > 0 ? near : objects.list(nodes).filter((node) => !isEdgeNode(node))
  const [site, ...others] = new Set(announcing.flatMap((node) => siteOf(node) ?? []))
  if (site === undefined || others.length > 0 || proxyService(objects, site)) return undefined
  return sitesWithRoutes(objects).has(site) ? site : undefined
}
