import type { SitePair } from '../../../../mesh/consensus/pair-controller.ts'
import type { SiteLog } from '../../../../mesh/site-log/site-log.ts'
import type { Needs } from './needs.ts'

/** What the cluster's log needs to give its only vote to the same server as the site's log. Undefined in larger clusters. */
export function sitePairOf({ cluster, mesh }: Needs, log: SiteLog | undefined): SitePair | undefined {
  const { members } = cluster.membership
  const partner = members.length === 2 && members.find(({ key }) => key !== mesh.links.self)
  if (!log || !partner) return undefined
  return { partner: partner.key, isPreferred: log.isPreferredTo(partner.name), keepsPairing: log.keepsPairing }
}
