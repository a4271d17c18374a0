import type { DiscoveryInfo } from '../../../../mesh/link/single-points-of-failure.ts'
import { defineRisk, type RiskFindings } from '../../../framework/warning.ts'

export const singleWayIn = defineRisk(
  {
    code: 'single-way-in',
    summary: 'Laptops outside the sites reach the cluster through only one public node or rendezvous server.',
    remedy: 'Run skein rendezvous on a second public host, or forward ports to another node.',
  },
  (host: string) => ({
    subject: host,
    text: `if ${host} fails, laptops outside the sites cannot reach the other servers`,
  }),
)

type Reachability = Partial<Pick<DiscoveryInfo, 'listens' | 'publicAddress' | 'rendezvous'>> & { name: string }

/** A cluster without any public host is managed from its own network. The DHT does not count, because the laptop client lacks it. */
export function accessRisks(members: readonly Reachability[], profiles: number): RiskFindings {
  const ofMembers = members.map(({ publicAddress }) => publicAddress)
  const hosts = new Set([
    ...members.filter(({ listens }) => listens).map(({ name }) => name),
    ...members.flatMap(({ rendezvous = [] }) => rendezvous).filter((address) => !ofMembers.includes(address)),
  ])
  return {
    risks: profiles > 0 && members.length > 1 && hosts.size === 1 ? [...hosts].map((host) => singleWayIn(host)) : [],
  }
}
