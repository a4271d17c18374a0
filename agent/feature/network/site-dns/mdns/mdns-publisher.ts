import type { NetworkInterfaceInfo } from 'node:os'
import { hostInterfaces } from '../../../../../mesh/udx/host-interfaces.ts'
import { addressOf } from '../../../../network/address/address.ts'
import { isPrivate } from '../../../../network/address/private.ts'
import { isPodLink } from '../../../../network/netlink/device-names.ts'
import type { NetworkAccess } from '../../../../network/network-access.ts'
import type { WantedName } from '../plan/plan.ts'
import type { Publisher } from '../plan/publisher.ts'
import type { Outcome } from '../shared/report.ts'
import { groups, MdnsLink, mdnsPort } from './link.ts'

/** Leaves out VPNs, which have no MAC address, and the public networks of hosting providers. */
function isLan(device: string, addresses: readonly NetworkInterfaceInfo[]): boolean {
  if (isPodLink(device) || addresses.every(({ mac }) => mac === '00:00:00:00:00:00')) return false
  const ipv4 = addresses.filter(({ family }) => family === 'IPv4')
  if (ipv4.length > 0) return ipv4.some(({ address }) => isPrivate(addressOf(address)))
  return addresses.some(({ address }) => !address.startsWith('fe80:'))
}

/** Answers for the names on each of the node's local networks. */
export class MdnsPublisher implements Publisher {
  /** By device and addresses, so that a change of the network makes it probe again. */
  readonly #links = new Map<string, MdnsLink>()
  readonly #network: Pick<NetworkAccess, 'admit'>

  constructor(network: Pick<NetworkAccess, 'admit'>) {
    this.#network = network
    network.admit(
      'mdns',
      Object.values(groups).map((destination) => ({ protocol: 'udp', port: mdnsPort, destination })),
    )
  }

  async publish(wanted: readonly WantedName[]): Promise<boolean> {
    const lans = Object.entries(hostInterfaces()).flatMap(([device, addresses = []]) =>
      isLan(device, addresses) ? { device, addresses, key: [device, ...addresses.map(({ cidr }) => cidr)].join() } : [],
    )
    for (const [key, link] of this.#links) {
      if (lans.some((lan) => lan.key === key)) continue
      link.close()
      this.#links.delete(key)
    }
    const names = new Map(wanted.map(({ name, targets }) => [name, targets]))
    const results = await Promise.allSettled(
      lans.map(async ({ device, addresses, key }) => {
        if (!this.#links.has(key)) this.#links.set(key, await MdnsLink.open(device, addresses))
        this.#links.get(key)!.set(names)
      }),
    )
    for (const result of results) if (result.status === 'rejected') throw result.reason
    return true
  }

  outcomeOf(name: string): Outcome {
    const outcomes = [...this.#links.values()].map(({ responder }) => responder.outcomeOf(name))
    const worst = outcomes.find(({ state }) => state !== 'published') ?? outcomes[0]
    return worst ?? { state: 'pending', message: 'the node is on no private network' }
  }

  close(): void {
    for (const link of this.#links.values()) link.close()
    this.#links.clear()
    this.#network.admit('mdns', [])
  }
}
