/** Which pools serve the Services of bound namespaces. Pure. */

import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import type { Node, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { formatCidr } from '../../../../network/address/address.ts'
import { networksOf } from '../../../../network/ownership/announcement-plan.ts'
import { reportOf } from '../../../../network/ownership/node-report.ts'
import { isFor } from './advertisement.ts'
import { isChosen } from './allocation.ts'
import type { BGPAdvertisement, L2Advertisement } from './kinds.ts'
import { overlap, type Pool, parseRange, type Range } from './pool.ts'

/**
 * Returns a function that gives the ranges of a pool for all sites that one site can announce. Nodes report their networks only
 * once some Service has a pool address, so a site without any report gets all ranges until then.
 */
export function rangesInSite(
  nodes: readonly Node[],
  layer2: readonly L2Advertisement[],
  routed: readonly BGPAdvertisement[],
): (pool: Pool, service: Service, site: string) => Range[] {
  const bySite = Map.groupBy(nodes, siteOf)
  return (pool, service, site) => {
    const own = bySite.get(site) ?? []
    const covers = ({ spec = {} }: L2Advertisement | BGPAdvertisement): boolean => isFor(spec, pool, service)
    const selectsSite = ({ spec }: L2Advertisement | BGPAdvertisement): boolean =>
      own.some(({ metadata }) => isChosen(spec?.nodeSelectors, metadata?.labels))
    const [ofLayer2, ofBgp] = [layer2.filter(covers), routed.filter(covers)]
    const here = ofLayer2.filter(selectsSite)
    if (ofBgp.some(selectsSite) || here.some(({ spec }) => spec?.interfaces?.length)) return pool.ranges
    if (here.length === 0 && ofLayer2.length + ofBgp.length > 0) return []
    const networks = own.flatMap((node) => networksOf(node) ?? []).flatMap((cidr) => parseRange(formatCidr(cidr)) ?? [])
    return pool.ranges.filter((range) => networks.length === 0 || networks.some((network) => overlap(network, range)))
  }
}

/**
 * Returns a function that gives the addresses of a site's nodes, or of all full peers, with their owners. An edge node counts only
 * in its own site, or it could take any Service's address away by reporting it as its own.
 */
export function nodeAddressesBySite(nodes: readonly Node[]): (site: string | undefined) => ReadonlyMap<string, string> {
  const known = new Map<string | undefined, Map<string, string>>()
  const entriesOf = (node: Node): [string, string][] =>
    [...(node.status?.addresses ?? []).map(({ address }) => address), ...reportOf(node).addresses].map((address) => [
      address,
      `the node ${nameOf(node)}`,
    ])
  return (site) =>
    known.getOrInsertComputed(
      site,
      () => new Map(nodes.filter((node) => (site ? siteOf(node) === site : !isEdgeNode(node))).flatMap(entriesOf)),
    )
}
