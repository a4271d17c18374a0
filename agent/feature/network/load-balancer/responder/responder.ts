import { addressOf, familyOfText, formatAddress, ofFamily } from '../../../../network/address/address.ts'
import {
  announcementFrames,
  etherTypes,
  readNeighbourFrame,
  replyFrame,
  requestFrame,
  solicitedGroup,
} from '../../../../network/ethernet/neighbour-frames.ts'
import { joinGroup, openPacketSocket, whileUp } from '../../../../network/ethernet/packet-socket.ts'
import { closeDescriptor, receive, send, setSocketOption } from '../../../../network/netlink/libc.ts'
import { uint32 } from '../../../../network/netlink/message.ts'
import type { DeviceCandidacies } from '../election/devices.ts'
import { type Bid, type Bidder, Election } from '../election/election.ts'
import { Carriers } from '../handover/carriers.ts'
import { PageSender } from '../handover/connection-pages.ts'
import { OwnConnections } from '../handover/own-connections.ts'
import { SynWatch } from '../handover/syn-watch.ts'
import { bidFrames, pageFrame, readBidFrame, readPageFrame, readUnverifiedBidFrame } from './bid-frames.ts'

/** The most frames read from a socket in one step, so that an ARP storm cannot delay this node's bids. */
const framesATurn = 256
/** Holds the lists of connections that two nodes can send between two steps. */
const bidBufferBytes = 2 << 20
/** How long an address conflict with another device is reported. */
const strangerMs = 300_000
/** A conflict is reported only after this delay, because another node's bid may arrive after its ARP frame. */
const strangerDoubtMs = 1000
/** Further bidders on one segment still take part, but may be reported as a conflict. */
const maxMembers = 4096
/** How often a node that hears nobody asks its router for a sign of life. */
const askRouterMs = 500

/** A fallback yields while the other node still waits. Otherwise it would answer that node's probe, and be reported as a conflict. */
const unbeatable = (bid: Bid): Bid =>
  bid.state === 'leaves' ? bid : { ...bid, state: 'holds', score: Number.POSITIVE_INFINITY }

interface NeighbourRequest {
  address: string
  reply: Buffer
}

/** Bids for addresses on one interface, and answers ARP and neighbour discovery for those that it holds. */
export class Responder {
  readonly election: Election
  readonly carriers = new Carriers()
  readonly pages = new PageSender()
  readonly own = new OwnConnections()
  /** The hardware addresses of this node's interfaces. They share their connections, so they are not each other's carriers. */
  siblings: readonly string[] = []
  readonly #device: number
  readonly #self: Bidder
  /** Bids are sent under each key, so that a neighbour that has missed a key rotation does not take the address too. */
  keys: readonly Uint8Array[]
  /** Edge nodes and full peers both have this key, so they can hand connections to each other. */
  commonKey: Uint8Array = new Uint8Array(0)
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
  readonly #syns: SynWatch
  /** The addresses whose announcement waits for `mayAnnounce`. */
  readonly #unannounced = new Set<string>()
  #hasBacklog = false
  #router: string | undefined
  #askRouterAtMs = 0

  constructor(device: number, self: Bidder, keys: readonly Uint8Array[], isFallback = false) {
    this.isFallback = isFallback
    this.#device = device
    this.#self = self
    this.keys = keys
    this.#members.add(self.hardware)
    this.election = new Election(self)
    this.#syns = new SynWatch(device)
  }

  /** The sockets whose frames need a prompt step. Bids wait for this node's next bid, which halves the wake-ups. */
  get urgentSockets(): number[] {
    return [...this.#sockets].flatMap(([type, fd]) => (type === etherTypes.bids && !this.#hasBacklog ? [] : fd))
  }

  /** Throws SystemCallError. */
  wish({ wishes, nextHops, router }: Pick<DeviceCandidacies, 'wishes' | 'nextHops' | 'router'>, nowMs: number): void {
    this.#self.nextHops = nextHops
    this.#router = router
    const sixes = new Set(wishes.map(({ address }) => address).filter((address) => address.includes(':')))
    for (const type of [etherTypes.bids, etherTypes.arp, ...(sixes.size > 0 ? [etherTypes.ipv6] : [])])
      if (!this.#sockets.has(type)) this.#open(type)
    this.election.wish(wishes, nowMs)
    this.#syns.watch(wishes.map(({ address }) => address))
    for (const [address, fd] of this.#groups) {
      if (sixes.delete(address)) continue
      closeDescriptor(fd)
      this.#groups.delete(address)
    }
    for (const address of sixes) this.#groups.set(address, joinGroup(this.#device, solicitedGroup(addressOf(address))))
  }

  /**
   * Reads before it decides, so that a pause of this node does not make the others seem silent.
   * @param mayAnnounce whether clients may be told of a held address yet; called after the election's step
   */
  step(nowMs: number, mayAnnounce: (address: string) => boolean = () => true): void {
    const requests: NeighbourRequest[] = []
    this.#hasBacklog = false
    for (const [type, fd] of this.#sockets) {
      for (let count = 1; count <= framesATurn; count++) {
        const size = whileUp(() => receive(fd, this.#buffer, 0))
        if (size === undefined) break
        this.#hasBacklog ||= count === framesATurn
        if (type === etherTypes.bids) this.#hearNode(this.#buffer.subarray(0, size), nowMs)
        else requests.push(...this.#hearNeighbour(this.#buffer.subarray(0, size), nowMs))
      }
    }
    if (nowMs >= this.election.nextBeatMs)
      for (const address of this.own.add(this.#syns.read(), nowMs)) {
        this.pages.set(address, this.own.pagesOf(address))
        this.election.contact.heard(nowMs)
      }
    const { bids, tell } = this.election.step(nowMs)
    this.#send(this.keys.flatMap((key) => bidFrames(this.#self, bids, key)))
    for (const address of tell) this.#unannounced.add(address)
    for (const address of this.#unannounced) {
      if (this.election.holds(address) && !mayAnnounce(address)) continue
      if (this.election.holds(address)) this.#send(announcementFrames(this.#station(address)))
      this.#unannounced.delete(address)
    }
    for (const { address, reply } of requests)
      if (this.election.holds(address) && !this.#unannounced.has(address)) this.#send([reply])
    this.#sendPages(nowMs)
    this.#askRouter(nowMs)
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
  withdraw(nowMs: number): void {
    this.election.wish([], nowMs)
    this.step(nowMs)
  }

  close(): void {
    this.#syns.close()
    for (const fd of [...this.#sockets.values(), ...this.#groups.values()]) closeDescriptor(fd)
  }

  #open(type: number): void {
    const fd = openPacketSocket(this.#device, type)
    this.#sockets.set(type, fd)
    const [socketLevel, forcedReceiveBuffer] = [1, 33]
    // In a user namespace this is refused, and a long list of connections takes longer to arrive.
    if (type === etherTypes.bids)
      whileUp(() => setSocketOption(fd, socketLevel, forcedReceiveBuffer, uint32(bidBufferBytes)))
  }

  #hearNode(frame: Buffer, nowMs: number): void {
    const mayCarry = (address: string, hardware: string): boolean =>
      this.election.follows(address) && !this.siblings.includes(hardware)
    const page = readPageFrame(frame, this.commonKey)
    if (page && mayCarry(page.address, page.hardware)) this.carriers.heardPage(page, nowMs)
    const said = this.keys.map((key) => readBidFrame(frame, key)).find(Boolean)
    if (said) {
      if (this.#members.size < maxMembers) this.#members.add(said.from.hardware)
      this.election.hear(said.from, said.bids, nowMs)
    } else if (this.isFallback) {
      const other = readUnverifiedBidFrame(frame)
      if (other) this.election.hear(other.from, other.bids.map(unbeatable), nowMs)
    }
    const { from, bids = [] } = said ?? readBidFrame(frame, this.commonKey) ?? {}
    for (const { address, state } of bids)
      if (state === 'holds' && mayCarry(address, from!.hardware)) this.carriers.heardHolder(address, from!, nowMs)
  }

  #hearNeighbour(frame: Buffer, nowMs: number): NeighbourRequest[] {
    const { from, asked } = readNeighbourFrame(frame) ?? {}
    if (from === undefined) return []
    this.election.contact.heard(nowMs)
    const used = formatAddress(from.address)
    const hardware = from.hardware.toHex()
    if (this.election.holds(used) && !this.#members.has(hardware))
      this.#strangers.set(used, { firstMs: nowMs, ...this.#strangers.get(used), hardware, lastMs: nowMs })
    const address = asked && formatAddress(asked)
    return address && this.election.holds(address) ? [{ address, reply: replyFrame(this.#station(address), from) }] : []
  }

  #sendPages(nowMs: number): void {
    const { hardware, nextHops = [] } = this.#self
    for (const { to, ...page } of this.pages.due(this.election, nowMs)) {
      const [nextHop] = ofFamily(nextHops, familyOfText(page.address))
      if (nextHop === undefined) continue
      for (const one of to.length > 0 ? to : [undefined])
        this.#send([pageFrame({ ...page, hardware, nextHop }, this.commonKey, one)])
    }
  }

  /** With two servers on a quiet network, the survivor has nobody else to hear. */
  #askRouter(nowMs: number): void {
    if (!this.election.contact.isInDoubt || this.#router === undefined || nowMs < this.#askRouterAtMs) return
    this.#askRouterAtMs = nowMs + askRouterMs
    const [own] = ofFamily(this.#self.nextHops ?? [], familyOfText(this.#router))
    if (own) this.#send([requestFrame(this.#station(own), addressOf(this.#router))])
  }

  #station(address: string) {
    return { hardware: Buffer.from(this.#self.hardware, 'hex'), address: addressOf(address) }
  }

  #send(frames: Buffer[]): void {
    for (const frame of frames) {
      const fd = this.#sockets.get(frame.readUInt16BE(12))
      if (fd !== undefined) whileUp(() => send(fd, frame))
    }
  }
}
