import { addressOf, formatAddress } from '../../../../network/address/address.ts'
import {
  announcementFrames,
  etherTypes,
  readNeighbourFrame,
  replyFrame,
  solicitedGroup,
} from '../../../../network/ethernet/neighbour-frames.ts'
import { joinGroup, openPacketSocket, whileUp } from '../../../../network/ethernet/packet-socket.ts'
import { closeDescriptor, receive, send } from '../../../../network/netlink/libc.ts'
import { bidFrames, readBidFrame, readUnverifiedBidFrame } from './bid-frames.ts'
import { type Bid, type Bidder, type Candidacy, Election } from './election.ts'

/** The most frames read from a socket in one step, so that an ARP storm cannot delay this node's bids. */
const framesATurn = 256
/** How long an address conflict with another device is reported. */
const strangerMs = 300_000
/** A conflict is reported only after this delay, because another node's bid may arrive after its ARP frame. */
const strangerDoubtMs = 1000
/** Further bidders on one segment still take part, but may be reported as a conflict. */
const maxMembers = 4096

/** A fallback yields while the other node still waits. Otherwise it would answer that node's probe, and be reported as a conflict. */
const unbeatable = (bid: Bid): Bid =>
  bid.state === 'leaves' ? bid : { ...bid, state: 'holds', score: Number.POSITIVE_INFINITY }

/** Bids for addresses on one interface, and answers ARP and neighbour discovery for those that it holds. */
export class Responder {
  readonly election: Election
  readonly #device: number
  readonly #self: Bidder
  /** Bids are sent under each key, so that a neighbour that has missed a key rotation does not take the address too. */
  keys: readonly Uint8Array[]
  /** Yields to every bid under another key. An edge node so defers to full peers, whose key it does not have. */
  readonly isFallback: boolean
  /** By EtherType. */
  readonly #sockets = new Map<number, number>()
  /** By IPv6 address. */
  readonly #groups = new Map<string, number>()
  /** Hardware addresses of the cluster's nodes. */
  readonly #members = new Set<string>()
  /** By address. */
  readonly #strangers = new Map<string, { hardware: string; firstMs: number; lastMs: number }>()
  readonly #buffer = Buffer.alloc(2048)

  constructor(device: number, self: Bidder, keys: readonly Uint8Array[], isFallback = false) {
    this.isFallback = isFallback
    this.#device = device
    this.#self = self
    this.keys = keys
    this.#members.add(self.hardware)
    this.election = new Election(self)
  }

  get sockets(): number[] {
    return [...this.#sockets.values()]
  }

  /** Throws SystemCallError. */
  wish(wishes: readonly Candidacy[]): void {
    const sixes = new Set(wishes.map(({ address }) => address).filter((address) => address.includes(':')))
    for (const type of [etherTypes.bids, etherTypes.arp, ...(sixes.size > 0 ? [etherTypes.ipv6] : [])])
      if (!this.#sockets.has(type)) this.#sockets.set(type, openPacketSocket(this.#device, type))
    this.election.wish(wishes)
    for (const [address, fd] of this.#groups) {
      if (sixes.delete(address)) continue
      closeDescriptor(fd)
      this.#groups.delete(address)
    }
    for (const address of sixes) this.#groups.set(address, joinGroup(this.#device, solicitedGroup(addressOf(address))))
  }

  /** Reads before it decides, so that a pause of this node does not make the others seem silent. */
  step(nowMs: number): void {
    for (const [type, fd] of this.#sockets) {
      for (let count = 0; count < framesATurn; count++) {
        const size = whileUp(() => receive(fd, this.#buffer, 0))
        if (size === undefined) break
        if (type === etherTypes.bids) this.#hearNode(this.#buffer.subarray(0, size), nowMs)
        else this.#hearNeighbour(this.#buffer.subarray(0, size), nowMs)
      }
    }
    const { bids, tell } = this.election.step(nowMs)
    this.#send(this.keys.flatMap((key) => bidFrames(this.#self, bids, key)))
    for (const address of tell) this.#send(announcementFrames(this.#station(address)))
  }

  /** Other devices that use an address that this node holds. */
  strangers(nowMs: number): [address: string, hardware: string][] {
    for (const [address, { hardware, lastMs }] of this.#strangers)
      if (this.#members.has(hardware) || nowMs - lastMs > strangerMs || !this.election.holds(address))
        this.#strangers.delete(address)
    const certain = [...this.#strangers].filter(([, { firstMs }]) => nowMs - firstMs > strangerDoubtMs)
    return certain.map(([address, { hardware }]) => [address, hardware])
  }

  /** Withdraws all bids, so that other nodes take over at once. */
  close(nowMs: number): void {
    this.election.wish([])
    this.step(nowMs)
    for (const fd of [...this.sockets, ...this.#groups.values()]) closeDescriptor(fd)
  }

  #hearNode(frame: Buffer, nowMs: number): void {
    const said = this.keys.map((key) => readBidFrame(frame, key)).find(Boolean)
    if (said) {
      if (this.#members.size < maxMembers) this.#members.add(said.from.hardware)
      this.election.hear(said.from, said.bids, nowMs)
    } else if (this.isFallback) {
      const other = readUnverifiedBidFrame(frame)
      if (other) this.election.hear(other.from, other.bids.map(unbeatable), nowMs)
    }
  }

  #hearNeighbour(frame: Buffer, nowMs: number): void {
    const { from, asked } = readNeighbourFrame(frame) ?? {}
    if (from === undefined) return
    const wanted = asked && formatAddress(asked)
    if (wanted && this.election.holds(wanted)) this.#send([replyFrame(this.#station(wanted), from)])
    const used = formatAddress(from.address)
    const hardware = from.hardware.toHex()
    if (this.election.holds(used) && !this.#members.has(hardware))
      this.#strangers.set(used, { firstMs: nowMs, ...this.#strangers.get(used), hardware, lastMs: nowMs })
  }

  #station(address: string) {
    return { hardware: Buffer.from(this.#self.hardware, 'hex'), address: addressOf(address) }
  }

  #send(frames: Buffer[]): void {
    for (const frame of frames) whileUp(() => send(this.#sockets.get(frame.readUInt16BE(12))!, frame))
  }
}
