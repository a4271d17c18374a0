/** The result of `skein network check`, and its text. Pure. */
import { factsOf, type NetworkFacts, type Observations } from '../../../../mesh/swarm/netcheck/facts.ts'
import { bothRandom, dhtObstacle, type Obstacle, obstacleText } from '../../../../mesh/swarm/netcheck/obstacles.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import {
  explainPortMapping,
  type GatewayProbe,
  type PortMappingStatus,
  portMappingText,
} from '../port-mapping/index.ts'

interface RouterFindings {
  /** Absent if no node runs. */
  portMapping?: PortMappingStatus
  /** Absent if the router was not asked. */
  router?: GatewayProbe
}

/** Printed as JSON, so fields are only added. */
export interface NetworkReport extends NetworkFacts, RouterFindings {
  problems: Obstacle[]
}

export function reportOf(seen: Observations, { portMapping, router }: RouterFindings): NetworkReport {
  const facts = factsOf({ ...seen, routerHost: router?.externalHost })
  const isLimited = facts.nat === 'random' && portMapping?.state !== 'mapped'
  const problems = [dhtObstacle(facts) ?? [], isLimited ? randomPorts(facts) : []].flat()
  return { ...facts, portMapping, router, problems }
}

function randomPorts({ ipv6, outerNat }: NetworkFacts): Obstacle {
  const over = ipv6 === 'none' ? '' : ' over IPv4'
  const hasOuterNat = outerNat === 'carrier' || outerNat === 'second'
  return {
    cause: `this site needs a relay to reach another site with random ports${over}`,
    remedy: hasOuterNat ? 'give both sites IPv6, or add a rendezvous' : bothRandom.remedy,
  }
}

type Row = [result: string, details: string]

const udpDetails: Record<NetworkFacts['udp'], string> = {
  works: 'hosts on the internet respond',
  blocked: 'a host responds over TCP, but none over UDP',
  unknown: 'no host on the internet has responded',
}

const ipv6Details: Record<NetworkFacts['ipv6'], string> = {
  works: 'a host of another network responds',
  none: 'this host has no global IPv6 address with a route',
  unknown: 'this host has an address and a route, but no other site was reached over IPv6',
}

const dhtDetails: Record<NetworkFacts['dht'], string> = {
  works: 'DHT nodes or rendezvous servers respond',
  silent: 'no DHT node or rendezvous responds',
  unused: 'this host uses no DHT and knows no rendezvous; to test the public DHT, add --dht public',
  unknown: 'no response has arrived yet',
}

const natDetails: Record<NetworkFacts['nat'], string> = {
  none: 'this host has a public address',
  plain: 'the router keeps the port, so hole punching works',
  'port-changing': 'the router uses one outside port for all destinations, so hole punching works',
  random: 'the router uses a new outside port for each destination',
  unknown: 'too few hosts on the internet have responded',
}

const outerNatDetails: Record<NetworkFacts['outerNat'], string> = {
  none: 'there is no further NAT before the internet',
  second: 'the router is behind another NAT',
  carrier: "this site is behind the provider's NAT",
  unknown: "the router's own external address is not known",
}

function portMappingRow({ portMapping, router, nat }: NetworkReport): Row {
  // Hole punching gets through every other NAT, so only random ports deserve advice.
  const textOf = (status: PortMappingStatus) =>
    nat === 'random' ? portMappingText(status) : explainPortMapping(status)[0]
  if (portMapping !== undefined && portMapping.state !== 'unneeded') {
    const results: Record<string, string> = { mapped: 'works', off: 'off', public: 'unused', asking: 'unknown' }
    return [results[portMapping.state] ?? 'none', textOf(portMapping)]
  }
  if (nat === 'none') return ['unused', textOf({ state: 'public' })]
  if (router === undefined) return ['unknown', 'the router was not asked']
  const { state, gateway, protocols } = router
  if (state === 'available') return ['offered', `the router ${gateway} responds to ${protocols.join(' and ')}`]
  return ['none', textOf({ state, gateway, problem: `the router ${gateway} has no public address` })]
}

export function reportText(report: NetworkReport): string {
  const { udp, ipv6, dht, nat, outerNat, externalHost, problems } = report
  const rows = [
    ['UDP', udp, externalHost === undefined ? udpDetails[udp] : `other hosts see this one at ${externalHost}`],
    ['IPv6', ipv6, ipv6Details[ipv6]],
    ['DHT', dht, dhtDetails[dht]],
    ['NAT', nat, natDetails[nat]],
    ['Outer NAT', outerNat, outerNatDetails[outerNat]],
    ['Port mapping', ...portMappingRow(report)],
  ]
  const verdict =
    udp === 'works' && nat !== 'unknown'
      ? 'This network needs no change.'
      : 'No problem was found, but too little was observed to tell whether other sites can connect.'
  const advice = problems.length === 0 ? [verdict] : problems.map((problem) => `! ${obstacleText(problem)}`)
  return [tableText(['CHECK', 'RESULT', 'DETAILS'], rows), '', ...advice].join('\n')
}
