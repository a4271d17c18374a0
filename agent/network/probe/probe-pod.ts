import { addressOf, formatAddress, parseCidr } from '../address/address.ts'
import { closeDescriptor, openSocket } from '../netlink/libc.ts'
import { bootProtocol, RouteNetlink } from '../netlink/route.ts'
import { createNamespace, inet, openInside, socketTypes } from './system-calls.ts'

export interface ProbePodOptions {
  /** The host's end of the veth pair. Its name begins with `veth`, so that firewalls treat it like a pod's. */
  device: string
  address: string
  gateway: string
}

/**
 * A network namespace that is connected to the host exactly as a pod is, with no process in it. Only this process refers to
 * it, so the kernel removes it with its devices and routes when the agent ends, in whatever way.
 */
export class ProbePod {
  readonly #options: ProbePodOptions
  readonly #namespace = createNamespace()

  /** Throws where the kernel refuses. */
  constructor(host: RouteNetlink, options: ProbePodOptions) {
    this.#options = options
    try {
      this.#connect(host)
    } catch (error) {
      this.close(host)
      throw error
    }
  }

  /** A socket inside, which does not block. The caller closes it. */
  open(protocol: keyof typeof socketTypes): number {
    return openInside(this.#namespace, () => openSocket(inet, socketTypes[protocol], 0))
  }

  /** False when another program has removed its device or its route. */
  isConnected(host: RouteNetlink): boolean {
    const { device, address } = this.#options
    const index = host.links().find(({ name }) => name === device)?.index
    const isOwn = (one: Uint8Array) => formatAddress(one) === address
    return host.routes().some(({ link, destination }) => link === index && isOwn(destination.address))
  }

  close(host: RouteNetlink): void {
    closeDescriptor(this.#namespace)
    host.removeLink(this.#options.device)
  }

  #connect(host: RouteNetlink): void {
    const { device } = this.#options
    const [address, gateway] = [addressOf(this.#options.address), addressOf(this.#options.gateway)]
    // The kernel takes a moment to remove that of an agent that was killed.
    host.removeLink(device)
    // With a hardware address of our own choice, udev does not give it another one later.
    const hardwareAddress = Uint8Array.of(0x02, 0x50, ...address)
    host.addVeth({ name: device, hardwareAddress }, { name: 'eth0', namespace: this.#namespace })
    const outer = host.links().find(({ name }) => name === device)!.index
    host.addAddress({ link: outer, address: gateway, prefixLength: 32 })
    host.setUp(outer)
    const inside = new RouteNetlink((...kind) => openInside(this.#namespace, () => openSocket(...kind)))
    try {
      const link = inside.links().find(({ name }) => name === 'eth0')!.index
      inside.addAddress({ link, address, prefixLength: 32 })
      inside.setUp(link)
      inside.replaceRoute({ destination: parseCidr('0.0.0.0/0'), gateway, link, protocol: bootProtocol })
    } finally {
      inside.close()
    }
    host.replaceRoute({ destination: { address, prefixLength: 32 }, link: outer, protocol: bootProtocol })
  }
}
