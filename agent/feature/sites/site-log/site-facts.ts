/** What the node's copy of the cluster says about a site. */
import { isEdgeNode } from '../../../../api/object/edge-node.ts'
import { boundSiteOf, explicitZoneOf, siteOf } from '../../../../api/object/site.ts'
import { type Site, type SiteSpec, sites } from '../../../../api/object/site-kind.ts'
import { namespaces, nodes } from '../../../../api/schema/generated/resources.ts'
import type { Needs } from './needs.ts'

type Source = Pick<Needs, 'localApi'>

/** By the Nodes, which also include the servers that have not rejoined after a restore. */
export function serversOf({ localApi }: Source, site: string): string[] {
  const servers = localApi.registry
    .view()
    .list(nodes)
    .filter((node) => siteOf(node) === site && !isEdgeNode(node))
  return servers.map(({ metadata }) => metadata!.name!)
}

export function siteOfNode({ localApi }: Source, name: string): string | undefined {
  return siteOf(localApi.registry.view().get(nodes, '', name)?.object)
}

export function zoneOfNode({ localApi }: Source, name: string): string | undefined {
  return explicitZoneOf(localApi.registry.view().get(nodes, '', name)?.object ?? {})
}

export function specOf({ localApi }: Source, site: string): SiteSpec {
  return (localApi.registry.view().get(sites, '', site)?.object as Site | undefined)?.spec ?? {}
}

export function boundSites({ localApi }: Source): Set<string> {
  return new Set(
    localApi.registry
      .view()
      .list(namespaces)
      .flatMap((namespace) => boundSiteOf(namespace) ?? []),
  )
}

/** Whether an administrator has given the site up, or has removed or moved all its servers. */
export function isGivenUp(node: Pick<Needs, 'localApi' | 'cluster'>, site: string): boolean {
  if (specOf(node, site).lost) return true
  const { members, awaited } = node.cluster.membership
  // A member without a Node or a label may still be in the site.
  return [...members, ...awaited].every(({ name }) => (siteOfNode(node, name) ?? site) !== site)
}
