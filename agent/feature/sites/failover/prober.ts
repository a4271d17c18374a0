import { type Address, formatAddress } from '../../../network/address/address.ts'
import { readNeighbourFrame, requestFrame } from '../../../network/ethernet/neighbour-frames.ts'
import { openPacketSocket, whileUp } from '../../../network/ethernet/packet-socket.ts'
import { closeDescriptor, receive, send } from '../../../network/netlink/libc.ts'
import { RouteNetlink } from '../../../network/netlink/route.ts'
import type { ProbeResult } from './neighbour-watch.ts'
import { type NeighbourProbes, type Probe, planProbes } from './probe-plan.ts'

/** More than a socket's buffer holds. */
const maxFrames = 2048
/** In the first byte of a frame's destination. */
const multicastBit = 1

const keyOf = (device: number, address: Address): string => `${device} ${formatAddress(address)}`

export type Probes = Pick<Prober, keyof Prober>

/** Asks for neighbours by ARP or neighbour discovery. The kernel's cache is no use here, because it keeps stale entries. */
export class Prober {
  readonly #netlink = new RouteNetlink()
  /** By device and EtherType. */
  readonly #sockets = new Map<string, { device: number; fd: number }>()
  readonly #buffer = Buffer.alloc(128)
  #asked = new Map<string, NeighbourProbes | undefined>()

  /**
   * Sends one round of requests. Throws SystemCallError.
   * @param neighbours addresses by node name
   */
  ask(neighbours: ReadonlyMap<string, string>, witnesses: readonly string[]): void {
    const host = { links: this.#netlink.links(), routes: this.#netlink.routes(), addresses: this.#netlink.addresses() }
    const asked = new Map([...neighbours].map(([name, address]) => [name, planProbes(address, witnesses, host)]))
    const probes = [...asked.values()].flatMap((plan) => (plan ? [plan.neighbour, ...plan.witnesses] : []))
    for (const probe of new Map(probes.map((one) => [keyOf(one.device, one.target), one])).values()) this.#send(probe)
    this.#asked = asked
  }

  /** The results of the last `ask`, once. Any frame is a sign of life, but only a reply shows that the neighbour hears this host. */
  collect({ repliesOnly = false } = {}): ProbeResult[] {
    const heard = new Set<string>()
    for (const { device, fd } of this.#sockets.values()) {
      for (let count = 0; count < maxFrames; count++) {
        const size = whileUp(() => receive(fd, this.#buffer, 0))
        if (size === undefined) break
        const message = readNeighbourFrame(this.#buffer.subarray(0, size))
        const isReply = message?.asked === undefined && (this.#buffer[0]! & multicastBit) === 0
        if (message && (isReply || !repliesOnly)) heard.add(keyOf(device, message.from.address))
      }
    }
    const isHeard = ({ device, target }: Probe) => heard.has(keyOf(device, target))
    const asked = [...this.#asked]
    this.#asked = new Map()
    return asked.map(([name, plan]) => ({
      name,
      hasResponded: plan !== undefined && isHeard(plan.neighbour),
      hasWitness: plan?.witnesses.some(isHeard) ?? false,
    }))
  }

  hasAddress(text: string): boolean {
    return this.#netlink.addresses().some(({ address }) => formatAddress(address) === text)
  }

  close(): void {
    for (const { fd } of this.#sockets.values()) closeDescriptor(fd)
    this.#netlink.close()
  }

  #send({ device, own, target }: Probe): void {
    const frame = requestFrame(own, target)
    const type = frame.readUInt16BE(12)
    const socket = this.#sockets.get(`${device} ${type}`) ?? { device, fd: openPacketSocket(device, type) }
    this.#sockets.set(`${device} ${type}`, socket)
    whileUp(() => send(socket.fd, frame))
  }
}
