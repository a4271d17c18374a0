/** Decides which of the plan's prefixes this node announces now. Pure. */
import { staysOn } from '../../../../../api/object/capabilities.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import type { Warning } from '../../../../framework/warning.ts'
import {
  type Address,
  contains,
  familyOfText,
  formatAddress,
  formatCidr,
  parseCidr,
} from '../../../../network/address/address.ts'
import type { NetworkAccess } from '../../../../network/network-access.ts'
import { isServedByNodes } from '../../../../network/services/service-frontends.ts'
import { isExcluded, servedOn } from '../../load-balancer/index.ts'
import type { PlannedAdvertisement } from '../model/plan.ts'
import { routeWithheld } from './warnings.ts'

export interface Announcement {
  prefixes: string[]
  /** Empty: all peers. */
  peers: string[]
  communities: number[][]
  localPref: number
}

export interface NodeFacts {
  nodeName: string
  access: Pick<NetworkAccess, 'service' | 'slices' | 'nodes' | 'isProxyServing'>
  isShuttingDown?: boolean
  podRanges: string[]
  alwaysEncrypts: boolean
  /** Of nodes and routers. A route to one of them would cut it off. */
  takenAddresses: Address[]
}

export interface Announced {
  announcements: Announcement[]
  /** The prefixes of pool addresses, including those that other nodes announce. */
  servicePrefixes: string[]
  podClients: string[]
  warnings: Warning[]
}

export function announcedBy(advertisements: readonly PlannedAdvertisement[], facts: NodeFacts): Announced {
  const withheld = new Map<string, string>()
  const isFree = ({ prefix }: { prefix: string }) => {
    const cidr = parseCidr(prefix)
    const taken = facts.takenAddresses.find((address) => contains(cidr, address))
    if (taken) withheld.set(prefix, `a node or router has ${formatAddress(taken)}: remove that address from the pool`)
    return !taken
  }
  const serves = servingTest(facts)
  const result: Omit<Announced, 'warnings'> = { announcements: [], servicePrefixes: [], podClients: [] }
  for (const { nodes, spec, routes, communities, podClients } of advertisements) {
    if (!nodes.includes(facts.nodeName)) continue
    const free = routes.filter(isFree)
    // The last announcer keeps its routes, so that its pods can close their connections.
    const isOther = (node: Node): boolean => nameOf(node) !== facts.nodeName && nodes.includes(nameOf(node))
    const withdraws = facts.isShuttingDown && facts.access.nodes().some((node) => isOther(node) && staysOn(node))
    const served = withdraws ? [] : free.filter(({ address, services }) => serves(address, services))
    const prefixes = served.map(({ prefix }) => prefix)
    for (const range of facts.podRanges) {
      const clients = podClients.filter((network) => familyOfText(network) === familyOfText(range))
      if (clients.length === 0) continue
      if (facts.alwaysEncrypts) withheld.set(range, 'with --encrypt always, pods accept no unencrypted packets')
      else {
        prefixes.push(range)
        result.podClients.push(...clients.map((network) => formatCidr(parseCidr(network))))
      }
    }
    result.servicePrefixes.push(...free.map(({ prefix }) => prefix))
    result.announcements.push({
      prefixes: [...new Set(prefixes)],
      peers: spec.peers ?? [],
      communities,
      localPref: spec.localPref ?? 0,
    })
  }
  return { ...result, warnings: [...withheld].map(([prefix, reason]) => routeWithheld(prefix, reason)) }
}

function servingTest({ nodeName, access }: NodeFacts): (address: string, services: string[]) => boolean {
  const node = access.nodes().find((one) => nameOf(one) === nodeName)
  if (node === undefined || isExcluded(node)) return () => false
  const isServedHere = servedOn(nodeName, access)
  const answersAt = (address: string, key: string) => {
    const service = access.service(key)
    // The kernel's rules follow the status, which is written after the plan.
    if (!service?.status?.loadBalancer?.ingress?.some(({ ip }) => ip === address)) return false
    const endpoints = access.slices(key).flatMap(({ endpoints }) => endpoints ?? [])
    return (
      isServedByNodes(service) || endpoints.some(({ conditions }) => conditions?.ready !== false || conditions.serving)
    )
  }
  return (address, services) =>
    services.every((key) => isServedHere(key, address)) && services.some((key) => answersAt(address, key))
}
