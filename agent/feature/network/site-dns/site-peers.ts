import { siteOf } from '../../../../api/object/site.ts'
import { within } from '../../../../mesh/clock/deadline.ts'
import type { Peer, Peers } from '../../../framework/peer-rpc.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { reportsCall } from './peer-rpc.ts'
import type { ZoneReport } from './shared/report.ts'

export const noPeerMessage = 'the site has no full peer: check its name with skein site list'

/** The full peers of each site, in the order in which they take over its zones. */
export class SitePeers {
  constructor(
    readonly mesh: Peers,
    readonly network: Pick<NetworkAccess, 'nodes'>,
    readonly nodeName: string,
  ) {}

  get ownSite(): string | undefined {
    return siteOf(this.network.nodes().find(({ metadata }) => metadata?.name === this.nodeName))
  }

  bySite(): Map<string, Peer[]> {
    const sites = new Map(this.network.nodes().map((node) => [node.metadata?.name, siteOf(node)]))
    const placed = this.mesh.members().filter(({ name }) => sites.get(name))
    return Map.groupBy(
      placed.sort((a, b) => a.number - b.number),
      ({ name }) => sites.get(name)!,
    )
  }

  /** Empty if the peer is unreachable or still starting. */
  reportsOf({ key }: Peer, withNames: boolean): Promise<ZoneReport[]> {
    const asking = reportsCall.ask(this.mesh.tunnels, key, { withNames })
    return within(reportsCall.timeoutMs, asking, () => new Error('timeout')).catch(() => [])
  }

  /** Whether an earlier peer of this site maintains the zone without errors. It needs no quorum, and asks no other site. */
  async isStandby(zone: string): Promise<boolean> {
    for (const peer of this.bySite().get(this.ownSite ?? '') ?? []) {
      if (peer.name === this.nodeName) break
      if ((await this.reportsOf(peer, false)).some((report) => report.zone === zone && !report.error)) return true
    }
    return false
  }
}
