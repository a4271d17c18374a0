/** Elects the node that announces each address on one network segment. Pure: time and received bids are inputs. */
import { Contact } from './contact.ts'

/** The interval between bids. */
export const heartbeatMs = 125
/** Four bids in a row may be lost. */
export const silenceMs = 5 * heartbeatMs
/** A new bidder waits this long for a better bid. */
const settleMs = 2 * heartbeatMs
/** When to send announcements after taking an address. The first may be lost, or a switch port may not forward yet. */
const tellingMs = [0, 250, 1000, 3000, 10_000]
/** Only the two best candidates send bids, the holder and a standby, so traffic is the same with 50 nodes as with 3. */
const speakers = 2
/** A node that has started or returned does not displace a holder for this long, because its rules may be out of date. */
export const probationMs = 30_000
/** Nodes notice a change of endpoints at different times. An impairment must outlast that before it moves an address. */
export const impairmentMs = 10_000
/** Long enough for the election and all tickles. */
const standInMs = 5000
const maxWeight = 2 ** 16 - 1

/** Decides between nodes of equal ability and weight, so an address stays with its holder. The hash decides last. */
const standings = { reluctant: 0, reluctantHolder: 1, waiting: 2, newHolder: 3, isolatedHolder: 4, holder: 5 }

export interface Candidacy {
  address: string
  weight: number
  /** False: this node only listens. Absent: not observed yet, so the last observation stays in force. */
  canServe?: boolean
  /** While no node can serve the address, this one may hold it briefly, to reset a dead holder's clients. */
  mayStandIn?: boolean
  /** This node reaches no endpoint or has outdated rules. It holds the address only if no other node does better. */
  isImpaired?: boolean
  /** This node is about to reboot. It yields to any settled node, so that new connections go elsewhere first. */
  isReluctant?: boolean
}

export interface Bid {
  address: string
  score: number
  state: 'waits' | 'holds' | 'leaves'
}

/** A node's interface. A node with two interfaces on one segment bids against itself. */
export interface Bidder {
  node: string
  hardware: string
  /** The interface's own addresses, at most one of each family. */
  nextHops?: string[]
}

type Rival = Bid & Bidder & { heardMs: number }

/** What the responder of the next release needs in order to continue without a gap. */
export interface SeatState {
  address: string
  canServe: boolean
  isHeld: boolean
}

interface Seat {
  wish: Candidacy
  hash: number
  canServe: boolean
  isHeld: boolean
  heldSinceMs: number
  /** Has held the address for a while, within reach of other stations. */
  isEstablished: boolean
  /** When the impairment last began or ended. */
  impairmentChangedMs: number
  standsInUntilMs: number
  biddingSinceMs?: number
  tellAtMs: number[]
  /** By their hardware addresses. */
  rivals: Map<string, Rival>
}

export class Election {
  readonly contact = new Contact(silenceMs)
  readonly #self: Bidder
  readonly #seats = new Map<string, Seat>()
  #left: Bid[] = []
  #nextBeatMs = 0
  #probationFromMs = Number.NEGATIVE_INFINITY

  constructor(self: Bidder) {
    this.#self = self
  }

  /** When `step` has bids to send at the latest. */
  get nextBeatMs(): number {
    return this.#nextBeatMs
  }

  get states(): SeatState[] {
    return [...this.#seats].map(([address, { canServe, isHeld }]) => ({ address, canServe, isHeld }))
  }

  /** Replaces the addresses whose election this node follows. */
  wish(wishes: readonly Candidacy[], nowMs: number): void {
    const wished = new Set(wishes.map(({ address }) => address))
    for (const address of this.#seats.keys()) {
      if (wished.has(address)) continue
      this.#seats.delete(address)
      this.#left.push({ address, score: 0, state: 'leaves' })
    }
    for (const wish of wishes) {
      const seat = this.#seats.getOrInsertComputed(wish.address, () => newSeat(this.#self, wish))
      if (Boolean(wish.isImpaired) !== Boolean(seat.wish.isImpaired)) seat.impairmentChangedMs = nowMs
      seat.canServe = wish.canServe ?? seat.canServe
      seat.wish = wish
    }
  }

  /** Continues the work of another process on this interface. */
  inherit(states: readonly SeatState[]): void {
    for (const { address, canServe, isHeld } of states) {
      const seat = this.#seats.get(address)
      if (seat) Object.assign(seat, { canServe: seat.wish.canServe ?? canServe, isHeld, isEstablished: isHeld })
    }
  }

  /** Bids for a few seconds with the lowest score, if `mayStandIn` allows it and nobody holds the address. */
  standIn(address: string, nowMs: number): void {
    const seat = this.#seats.get(address)
    if (seat?.wish.mayStandIn && !hasOtherHolder(seat)) seat.standsInUntilMs = nowMs + standInMs
  }

  /** Starts the time again in which this node displaces no holder. */
  restartProbation(nowMs: number): void {
    this.#probationFromMs = nowMs
  }

  hear(from: Bidder, bids: readonly Bid[], nowMs: number): void {
    if (from.hardware === this.#self.hardware) return
    this.contact.heard(nowMs)
    for (const bid of bids) {
      const seat = this.#seats.get(bid.address)
      if (bid.state === 'leaves') seat?.rivals.delete(from.hardware)
      else seat?.rivals.set(from.hardware, { ...bid, ...from, heardMs: nowMs })
      // The segment was partitioned or this node was paused, so neighbours may have learnt the other node's MAC
      // address.
      if (seat?.isHeld && bid.state === 'holds') seat.tellAtMs = tellingMs.map((ms) => nowMs + ms)
    }
  }

  /** Returns the bids to send now, and the addresses to announce to all neighbours. */
  step(nowMs: number): { bids: Bid[]; tell: string[] } {
    const isBeat = nowMs >= this.#nextBeatMs
    if (isBeat) this.#nextBeatMs = nowMs + heartbeatMs
    const bids = this.#left.splice(0)
    const tell: string[] = []
    for (const [address, seat] of this.#seats) {
      const before = stateOf(seat)
      this.#decide(seat, nowMs)
      const state = stateOf(seat)
      // A node that yields repeats that it held the address. The winner may not know, and must correct the neighbours'
      // caches.
      if (before === 'holds' && state !== 'holds') bids.push({ address, score: 0, state: 'holds' })
      if (state !== before || (isBeat && state !== 'leaves'))
        bids.push({ address, score: this.#scoreOf(seat, nowMs), state })
      if (!seat.isHeld || !seat.tellAtMs.some((atMs) => atMs <= nowMs)) continue
      seat.tellAtMs = seat.tellAtMs.filter((atMs) => atMs > nowMs)
      tell.push(address)
    }
    return { bids, tell }
  }

  follows(address: string): boolean {
    return this.#seats.has(address)
  }

  holds(address: string): boolean {
    return this.#seats.get(address)?.isHeld ?? false
  }

  /** The hardware addresses of the other nodes that bid for an address. */
  rivalsFor(address: string): string[] {
    return [...(this.#seats.get(address)?.rivals.keys() ?? [])]
  }

  /** The announcing node of each address. */
  holders(): [address: string, node: string][] {
    return [...this.#seats].flatMap(([address, { isHeld, rivals }]): [string, string][] => {
      const holder = isHeld ? this.#self : rivals.values().find(({ state }) => state === 'holds')
      return holder === undefined ? [] : [[address, holder.node]]
    })
  }

  #decide(seat: Seat, nowMs: number): void {
    for (const [hardware, { heardMs }] of seat.rivals) {
      if (nowMs - heardMs < silenceMs) continue
      seat.rivals.delete(hardware)
      this.contact.lostRival(nowMs)
    }
    if (!seat.canServe && (nowMs >= seat.standsInUntilMs || !seat.wish.mayStandIn)) {
      Object.assign(seat, { isHeld: false, biddingSinceMs: undefined })
      return
    }
    const own = this.#scoreOf(seat, nowMs)
    const isBetter = ({ score, hardware }: Rival) => score > own || (score === own && hardware > this.#self.hardware)
    const better = [...seat.rivals.values()].filter(isBetter)
    // Yields only once the better node announces the address, so that there is no gap.
    if (better.some(({ state }) => state === 'holds')) seat.isHeld = false
    if (seat.isHeld) {
      const isInContact = !this.contact.isInDoubt && !this.contact.isIsolated(nowMs)
      seat.isEstablished ||= isInContact && nowMs - seat.heldSinceMs >= silenceMs
      return
    }
    seat.biddingSinceMs = better.length < speakers ? (seat.biddingSinceMs ?? nowMs) : undefined
    if (better.length > 0 || nowMs - seat.biddingSinceMs! < settleMs) return
    if (this.#isOnProbation(nowMs) && hasOtherHolder(seat)) return
    Object.assign(seat, { isHeld: true, isEstablished: false, heldSinceMs: nowMs })
    seat.tellAtMs = tellingMs.map((ms) => nowMs + ms)
  }

  #isOnProbation(nowMs: number): boolean {
    return nowMs - Math.max(this.#probationFromMs, this.contact.returnedMs) < probationMs
  }

  /** One number, because nodes of every release compare only that. Any order is safe as long as all nodes see the same. */
  #scoreOf(seat: Seat, nowMs: number): number {
    const { weight, isImpaired, isReluctant } = seat.wish
    const score = (isAble: boolean, countedWeight: number, standing: number): number =>
      ((isAble ? maxWeight + 1 : 0) + Math.min(countedWeight, maxWeight)) * 2 ** 35 + standing * 2 ** 32 + seat.hash
    if (!seat.canServe) return score(false, 0, standings.reluctant)
    const isRecentChange = nowMs - seat.impairmentChangedMs < impairmentMs
    if (seat.isHeld) {
      const isIsolated = this.contact.isIsolated(nowMs)
      const established = isIsolated ? standings.isolatedHolder : standings.holder
      const usual = seat.isEstablished ? established : standings.newHolder
      const standing = isReluctant ? standings.reluctantHolder : usual
      return score(!isImpaired || isRecentChange, isIsolated ? 0 : weight, standing)
    }
    const standing = this.#isOnProbation(nowMs) || isReluctant ? standings.reluctant : standings.waiting
    return score(!isImpaired && !isRecentChange, weight, standing)
  }
}

const hasOtherHolder = ({ rivals }: Seat): boolean => rivals.values().some(({ state }) => state === 'holds')

const newSeat = ({ node }: Bidder, wish: Candidacy): Seat => ({
  wish,
  hash: Bun.hash.murmur32v3(`${node} ${wish.address}`),
  canServe: false,
  isHeld: false,
  heldSinceMs: 0,
  isEstablished: false,
  impairmentChangedMs: Number.NEGATIVE_INFINITY,
  standsInUntilMs: Number.NEGATIVE_INFINITY,
  tellAtMs: [],
  rivals: new Map(),
})

function stateOf({ isHeld, biddingSinceMs }: Seat): Bid['state'] {
  if (isHeld) return 'holds'
  return biddingSinceMs === undefined ? 'leaves' : 'waits'
}
