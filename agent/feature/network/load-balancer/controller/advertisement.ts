/** Derives from the allocations which nodes may announce each address. Pure. */

import { hasCapability, lackText } from '../../../../../api/object/capabilities.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import type { Node, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { keyOf, nameOf } from '../../../../control/object/meta.ts'
import { addressOf, contains } from '../../../../network/address/address.ts'
import { type Candidate, networksOf, type Plan } from '../../../../network/ownership/announcement-plan.ts'
import { type Allocation, anyMatches, isChosen } from './allocation.ts'
import type { AdvertisementScope, BGPAdvertisement, L2Advertisement } from './kinds.ts'
import { isExcluded } from './node-addresses.ts'
import { isReady } from './ownership.ts'
import type { Pool } from './pool.ts'

type Spec = NonNullable<L2Advertisement['spec']>

/** The pools of different sites may have the same address. */
export const addressKey = ({ site }: Pool, address: string): string => (site ? `${address} ${site}` : address)

/**
 * `unheard` says by `addressKey` why an address is unannounced. The plan ignores readiness and capabilities, because the election
 * notices a failure or a recovery sooner, and without quorum.
 */
export function planOf(
  allocations: ReadonlyMap<Service, Allocation>,
  advertisements: readonly L2Advertisement[],
  allNodes: readonly Node[],
  bgpAdvertisements: readonly BGPAdvertisement[] = [],
): { plan: Plan; unheard: Map<string, string> } {
  const uses = [...allocations].flatMap(([service, one]) =>
    'pool' in one ? one.addresses.map((address) => ({ address, service, pool: one.pool, site: one.site })) : [],
  )
  const nodes = allNodes.filter((node) => !isExcluded(node)).sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
  const hosts = new Map(nodes.map((node) => [nameOf(node), { node, networks: networksOf(node) }]))
  const plan: Plan = { addresses: [], groups: [] }
  const unheard = new Map<string, string>()
  for (const [key, users] of Map.groupBy(uses, (use) => addressKey(use.pool, use.address))) {
    const { pool, address } = users[0]!
    const site = users.find((user) => user.site)?.site
    const specs = advertisements
      .map(({ spec = {} }) => spec)
      .filter((spec) => users.some(({ service }) => isFor(spec, pool, service)))
    const candidates = nodes
      .filter((node) => !site || siteOf(node) === site)
      .flatMap((node) => candidateOf(node, specs) ?? [])
    const known = plan.groups.findIndex((group) => Bun.deepEquals(group, candidates))
    const group = known >= 0 ? known : plan.groups.push(candidates) - 1
    const isRouted = bgpAdvertisements.some(({ spec = {} }) => users.some(({ service }) => isFor(spec, pool, service)))
    plan.addresses.push({
      address,
      pool: pool.name,
      services: users.map(({ service }) => keyOf(service)),
      group,
      ...(isRouted && { isRouted }),
      ...(site && { site }),
    })
    // The BGPAdvertisement's own status says whether it works.
    if (isRouted) continue
    // A node reports its networks as soon as it has read the plan, unless it is down.
    const near = candidates.flatMap(({ node: name, devices }) => {
      const { node, networks } = hosts.get(name)!
      return devices || (networks?.some((network) => contains(network, addressOf(address))) ?? isReady(node))
        ? node
        : []
    })
    const say = (why: string) => unheard.set(key, `${address} is not announced: ${why}`)
    if (specs.length === 0)
      say(`create an L2Advertisement for the pool ${pool.name} in its namespace, or a BGPAdvertisement`)
    else if (candidates.length === 0)
      say(`its L2Advertisement selects no node${site ? ` of the site ${site}` : ''}; change its nodeSelectors`)
    else if (near.length === 0)
      say("no node is on its network; use addresses of the servers' network, or name interfaces in the L2Advertisement")
    else if (!near.some((node) => hasCapability(node, 'load-balancer')))
      say(`no node on its network can announce it; ${lackText(near[0]!, 'load-balancer')}`)
  }
  return { plan, unheard }
}

/** Whether an advertisement covers this Service's address from this pool. */
export function isFor(
  { ipAddressPools = [], ipAddressPoolSelectors = [], serviceSelectors }: AdvertisementScope,
  pool: Pool,
  service: Service,
): boolean {
  const isOfPool =
    ipAddressPools.length + ipAddressPoolSelectors.length === 0 ||
    ipAddressPools.includes(pool.name) ||
    anyMatches(ipAddressPoolSelectors, pool.object.metadata?.labels)
  return isOfPool && isChosen(serviceSelectors, service.metadata?.labels)
}

function candidateOf(node: Node, specs: Spec[]): Candidate | undefined {
  const labels = node.metadata?.labels
  const own = specs.filter(({ nodeSelectors }) => isChosen(nodeSelectors, labels))
  if (own.length === 0) return undefined
  const weight = own
    .flatMap(({ preferredNodeSelectors = [] }) => preferredNodeSelectors)
    .reduce((sum, one) => sum + (anyMatches([one.preference], labels) ? one.weight : 0), 0)
  const areNamed = own.every(({ interfaces }) => interfaces?.length)
  const devices = areNamed ? [...new Set(own.flatMap(({ interfaces = [] }) => interfaces))].sort() : undefined
  return { node: nameOf(node), weight, devices }
}
