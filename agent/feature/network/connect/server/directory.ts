import { servicecidrs } from '../../../../../api/schema/generated/resources.ts'
import type { ServiceCIDR } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { underlayOnly } from '../../../../../mesh/link/underlay-addresses.ts'
import { maxRendezvous } from '../../../../../mesh/node/known-peers.ts'
import type { ClusterNetwork, Directory } from '../protocol/messages.ts'
import type { Needs } from './needs.ts'

const maxNodes = 16

/** Lists the nodes in the order in which a client should try them: running nodes first, and among those the public ones. */
export function directoryOf({ mesh, cluster: { membership } }: Needs): Directory {
  const gone = new Set(membership.gone)
  const rank = (key: string) => (gone.has(key) ? 2 : membership.finding(key)?.listens ? 0 : 1)
  const members = membership.admitted
    .toSorted((a, b) => rank(a.key) - rank(b.key) || a.number - b.number)
    .slice(0, maxNodes)
  const findings = members.flatMap(({ key }) =>
    key === mesh.links.self ? mesh.finding : (membership.finding(key) ?? []),
  )
  const rendezvous = findings.flatMap((one) => [...one.rendezvous, ...(one.lostRendezvous ?? [])])
  // A node that chooses automatically may have left the public DHT while others are still found only there.
  const dhtUsers = mesh.meshOptions.dht === undefined ? findings : [mesh.finding]
  const dhtHosts = dhtUsers.find((one) => one.dhtHosts !== undefined)?.dhtHosts
  return {
    nodes: members.map(({ key, name }) => {
      const { udp, webSocket } = underlayOnly(membership.addresses(key), mesh.isInside)
      return { key, name, udp, webSocket }
    }),
    rendezvous: [...new Set(rendezvous)].slice(0, maxRendezvous),
    usesPublicDht: dhtHosts === undefined && dhtUsers.some((one) => one.usesPublicDht),
    ...(dhtHosts && { dhtHosts }),
  }
}

export function networkOf({ assignment, ranges, localApi }: Needs): ClusterNetwork {
  const added = (localApi.registry.view().list(servicecidrs) as ServiceCIDR[]).flatMap(({ spec }) => spec?.cidrs ?? [])
  return {
    domain: assignment.clusterDomain,
    ranges: [...new Set([...ranges.all('serviceCidr'), ...added, ...ranges.all('clusterCidr')])],
  }
}
