import { RouteNetlink } from '../../../network/netlink/route.ts'
import { planProbes } from '../failover/index.ts'
import type { Hosts } from './protocol/lease.ts'

const recheckMs = 60_000

/** Leaves out the neighbours that ARP cannot reach, such as those behind a router. They neither fence this server nor are missed by it. */
export class OnLinkHosts {
  #last: { all: Hosts; onLink: Hosts; atMs: number } | undefined

  of(all: Hosts): Hosts {
    const [last, atMs] = [this.#last, performance.now()]
    if (last && Bun.deepEquals(last.all, all) && atMs - last.atMs < recheckMs) return last.onLink
    const netlink = new RouteNetlink()
    try {
      const host = { links: netlink.links(), routes: netlink.routes(), addresses: netlink.addresses() }
      const onLink = Object.fromEntries(Object.entries(all).filter(([, address]) => planProbes(address, [], host)))
      this.#last = { all, onLink, atMs }
      return onLink
    } finally {
      netlink.close()
    }
  }
}
