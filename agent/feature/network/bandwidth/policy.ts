import { lookup } from 'node:dns/promises'
import { BlockList, isIPv6 } from 'node:net'
import { RateLimit } from '../../../../mesh/concurrency/rate-limit.ts'
import type { PeerKey } from '../../../../mesh/link/links.ts'
import { anyRole } from '../../../../mesh/link/links.ts'
import type { BulkPolicy, Direction } from '../../../framework/bulk/bulk-transfers.ts'
import { isWindowOpen } from '../../../framework/bulk/windows.ts'
import type { Peers } from '../../../framework/peer-rpc.ts'
import { attachedNetworks } from '../traffic/index.ts'
import { DelayProbe, notify, serveNotices } from './peer-rpc.ts'
import { type BandwidthSettings, rateOf } from './settings.ts'
import { Uplink } from './uplink.ts'

export interface PolicySources extends Omit<Peers, 'members'> {
  settings(): BandwidthSettings
  siteOf(peer: PeerKey): string | undefined
  nowMs(): number
}

/** Applies the settings of this node's site. */
export class SitePolicy implements BulkPolicy {
  readonly uplinks: Record<Direction, Uplink>
  readonly #sources: PolicySources
  /** Flow control alone would let this node send bursts into another site's line. One entry for each site. */
  readonly #receivers = new Map<string | undefined, RateLimit>()

  constructor(sources: PolicySources) {
    this.#sources = sources
    const { links, tunnels, settings, siteOf } = sources
    const probe = new DelayProbe(tunnels)
    const linksTo = (isRemote: boolean) =>
      links.status(anyRole).filter(({ peer, isLocal }) => this.#isRemote(peer, isLocal) === isRemote)
    const uplink = (direction: Direction): Uplink =>
      new Uplink({
        siteRate: () => rateOf(settings()[direction], siteOf(links.self)),
        announce() {
          for (const { peer, state } of linksTo(false)) if (state === 'connected') void notify(tunnels, peer, direction)
        },
        measureDelayMs: () => probe.measureMs(linksTo(true)),
      })
    this.uplinks = { download: uplink('download'), upload: uplink('upload') }
    serveNotices(tunnels, (direction, peer) => {
      if (!this.isRemotePeer(peer)) this.uplinks[direction].usedBy(peer)
    })
  }

  isInHours(site?: string): boolean {
    const { settings, siteOf, links, nowMs } = this.#sources
    return isWindowOpen(settings().hours ?? [], site ?? siteOf(links.self) ?? '*', nowMs())
  }

  limitsDownloads(): boolean {
    const { settings, siteOf, links } = this.#sources
    return Number.isFinite(rateOf(settings().download, siteOf(links.self)))
  }

  downloadRate(): number {
    return this.uplinks.download.rate
  }

  isRemotePeer(peer: PeerKey): boolean {
    return this.#isRemote(peer, this.#sources.links.status(anyRole).find((link) => link.peer === peer)?.isLocal)
  }

  async isRemoteHost(host: string): Promise<boolean> {
    const local = new BlockList()
    const familyOf = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4')
    for (const cidr of ['127.0.0.0/8', '::1/128', ...attachedNetworks()]) {
      const [address = '', length] = cidr.split('/')
      local.addSubnet(address, Number(length), familyOf(address))
    }
    // A name that does not resolve here may still be reached through a proxy.
    const found = await lookup(host.replace(/[[\]]/g, '')).catch(() => undefined)
    return found === undefined || !local.check(found.address, familyOf(found.address))
  }

  async *paced(direction: Direction, content: Uint8Array, peer?: PeerKey): AsyncGenerator<Uint8Array> {
    const pieces = direction === 'upload' && peer !== undefined ? this.#limitOf(peer).paced(content) : [content]
    for await (const piece of pieces) yield* this.uplinks[direction].paced(piece)
  }

  #limitOf(receiver: PeerKey): RateLimit {
    const site = this.#sources.siteOf(receiver)
    const limit = this.#receivers.get(site) ?? new RateLimit(() => rateOf(this.#sources.settings().download, site))
    this.#receivers.set(site, limit)
    return limit
  }

  /** Sites decide, because a VPN can make another site look local. */
  #isRemote(peer: PeerKey, isLinkLocal = false): boolean {
    const [own, other] = [this.#sources.links.self, peer].map((key) => this.#sources.siteOf(key))
    return own === undefined || other === undefined ? !isLinkLocal : own !== other
  }
}
