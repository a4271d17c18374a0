import { addressOf, formatAddress } from '../../../network/address/address.ts'
import { closeDescriptor, receive, SystemCallError, send } from '../../../network/netlink/libc.ts'
import { bidFrames, readBidFrame } from './bid-frames.ts'
import { type Bidder, type Candidacy, Election } from './election.ts'
import { announcementFrames, etherTypes, readNeighbourFrame, replyFrame, solicitedGroup } from './neighbour-frames.ts'
import { joinGroup, openPacketSocket } from './packet-socket.ts'

/** Read from a socket at a time: a storm of ARP does not keep this node from saying its bids. */
const framesATurn = 256
/** So long it is told that a stranger has used an address. */
const strangerMs = 300_000
/** Another node's bid, by which it is known for one, may be read after its ARP. */
const strangerDoubtMs = 1000

/** This node on one device: bids for addresses, and answers for those that it holds. */
export class Responder {
  readonly election: Election
  readonly #device: number
  readonly #self: Bidder
  readonly #key: Uint8Array
  /** By EtherType. */
  readonly #sockets = new Map<number, number>()
  /** By IPv6 address. */
  readonly #groups = new Map<string, number>()
  /** Hardware addresses of the cluster's nodes. */
  readonly #members = new Set<string>()
  /** By address. */
  readonly #strangers = new Map<string, { hardware: string; firstMs: number; lastMs: number }>()
  readonly #buffer = Buffer.alloc(2048)

  constructor(device: number, self: Bidder, key: Uint8Array) {
    this.#device = device
    this.#self = self
    this.#key = key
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

  /** Reads first: after this node has stood still, the others have not been silent. */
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
    this.#send(bidFrames(this.#self, bids, this.#key))
    for (const address of tell) this.#send(announcementFrames(this.#station(address)))
  }

  /** Who else uses an address that this node holds. */
  strangers(nowMs: number): [address: string, hardware: string][] {
    for (const [address, { hardware, lastMs }] of this.#strangers)
      if (this.#members.has(hardware) || nowMs - lastMs > strangerMs || !this.election.holds(address))
        this.#strangers.delete(address)
    const certain = [...this.#strangers].filter(([, { firstMs }]) => nowMs - firstMs > strangerDoubtMs)
    return certain.map(([address, { hardware }]) => [address, hardware])
  }

  /** Tells the others, who take over at once. */
  close(nowMs: number): void {
    this.election.wish([])
    this.step(nowMs)
    for (const fd of [...this.sockets, ...this.#groups.values()]) closeDescriptor(fd)
  }

  #hearNode(frame: Buffer, nowMs: number): void {
    const said = readBidFrame(frame, this.#key)
    if (said === undefined) return
    this.#members.add(said.from.hardware)
    this.election.hear(said.from, said.bids, nowMs)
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

/** A device that is down, gone or full loses frames, as any wire may. */
function whileUp<T>(call: () => T): T | undefined {
  try {
    return call()
  } catch (error) {
    if (error instanceof SystemCallError) return undefined
    throw error
  }
}
