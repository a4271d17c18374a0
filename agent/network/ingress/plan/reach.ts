import type { Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { type Cidr, contains, formatAddress, parseAddress, parseCidr } from '../../address/address.ts'

/** This host, link-local (where clouds keep their machines' credentials), multicast and above. */
const special = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3']

/**
 * Where the proxy may connect to. It runs in the node's own network, past the host's firewall, and an EndpointSlice that
 * somebody wrote can name any address.
 */
export class Reach {
  readonly #pods: readonly Pod[]
  readonly #barred: Cidr[]
  readonly #ofNodes: Set<string>

  constructor(
    nodes: readonly Node[],
    pods: readonly Pod[],
    facts: { serviceCidr: string; hostAddresses: readonly string[] },
  ) {
    this.#pods = pods.filter(({ spec }) => spec?.hostNetwork)
    this.#barred = [...special, facts.serviceCidr].map(parseCidr)
    this.#ofNodes = new Set(facts.hostAddresses)
    for (const { spec, status } of nodes) {
      for (const { address } of status?.addresses ?? []) this.#ofNodes.add(address)
      if (!spec?.podCIDR) continue
      // The first address of its pods' range is the node's too.
      const { address } = parseCidr(spec.podCIDR)
      this.#ofNodes.add(formatAddress(address.with(-1, address.at(-1)! + 1)))
    }
  }

  /** A node's address is for a namespace that has a pod in that node's network, and so is there already. */
  allows(namespace: string, text: string): boolean {
    const address = parseAddress(text)
    if (!address || formatAddress(address) !== text) return false
    if (this.#barred.some((cidr) => contains(cidr, address))) return false
    if (!this.#ofNodes.has(text)) return true
    return this.#pods.some(({ metadata, status }) => metadata?.namespace === namespace && status?.podIP === text)
  }
}
