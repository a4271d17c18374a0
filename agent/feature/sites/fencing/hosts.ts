import { formatAddress } from '../../../network/address/address.ts'
import { RouteNetlink } from '../../../network/netlink/route.ts'
import { planProbes } from '../failover/index.ts'
import type { Hosts } from './protocol/lease.ts'

const recheckMs = 60_000

/** Leaves out the neighbours that ARP cannot reach, such as those behind a router. They neither fence this server nor are missed by it. */
export class OnLinkHosts {
  #last: { onLink: Hosts; own: Hosts; atMs: number } | undefined

  /** For each host of the last result, this server's address on their network. */
  get ownAddresses(): Hosts | undefined {
    return this.#last?.own
  }

  of(all: Hosts): Hosts {
    const [last, atMs] = [this.#last, performance.now()]
    // Only a complete result is reused. A host may have been left out because this server's cable was pulled.
    if (last && Bun.deepEquals(last.onLink, all) && atMs - last.atMs < recheckMs) return last.onLink
    const netlink = new RouteNetlink()
    try {
      const host = { links: netlink.links(), routes: netlink.routes(), addresses: netlink.addresses() }
      const onLink: Record<string, string> = {}
      const own: Record<string, string> = {}
      for (const [name, address] of Object.entries(all)) {
        const plan = planProbes(address, [], host)
        if (plan) [onLink[name], own[name]] = [address, formatAddress(plan.neighbour.own.address)]
      }
      this.#last = { onLink, own, atMs }
      return onLink
    } finally {
      netlink.close()
    }
  }
}
