/** Elects the node that announces each address on one network segment. Pure: time and received bids are inputs. */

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
/** Above the hash, which decides between equal weights. */
const weightUnit = 2 ** 32

export interface Candidacy {
  address: string
  weight: number
  /** The address stays with its holder when a better node appears. */
  stays?: boolean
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
}

type Rival = Bid & Bidder & { heardMs: number }

interface Seat {
  score: number
  stays: boolean
  isHeld: boolean
  biddingSinceMs?: number
  tellAtMs: number[]
  /** By their hardware addresses. */
  rivals: Map<string, Rival>
}

export class Election {
  readonly #self: Bidder
  readonly #seats = new Map<string, Seat>()
  #left: Bid[] = []
  #nextBeatMs = 0

  constructor(self: Bidder) {
    this.#self = self
  }

  /** Replaces the addresses for which this node is a candidate. */
  wish(wishes: readonly Candidacy[]): void {
    const wished = new Set(wishes.map(({ address }) => address))
    for (const address of this.#seats.keys()) {
      if (wished.has(address)) continue
      this.#seats.delete(address)
      this.#left.push({ address, score: 0, state: 'leaves' })
    }
    for (const { address, weight, stays = false } of wishes) {
      const score = weight * weightUnit + Bun.hash.murmur32v3(`${this.#self.node} ${address}`)
      this.#seats.set(address, {
        isHeld: false,
        tellAtMs: [],
        rivals: new Map(),
        ...this.#seats.get(address),
        score,
        stays,
      })
    }
  }

  hear(from: Bidder, bids: readonly Bid[], nowMs: number): void {
    if (from.hardware === this.#self.hardware) return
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
      if (state !== before || (isBeat && state !== 'leaves')) bids.push({ address, score: scoreOf(seat), state })
      if (!seat.isHeld || !seat.tellAtMs.some((atMs) => atMs <= nowMs)) continue
      seat.tellAtMs = seat.tellAtMs.filter((atMs) => atMs > nowMs)
      tell.push(address)
    }
    return { bids, tell }
  }

  holds(address: string): boolean {
    return this.#seats.get(address)?.isHeld ?? false
  }

  /** The announcing node of each address for which this node is a candidate. */
  holders(): [address: string, node: string][] {
    return [...this.#seats].flatMap(([address, { isHeld, rivals }]): [string, string][] => {
      const holder = isHeld ? this.#self : rivals.values().find(({ state }) => state === 'holds')
      return holder === undefined ? [] : [[address, holder.node]]
    })
  }

  #decide(seat: Seat, nowMs: number): void {
    for (const [hardware, { heardMs }] of seat.rivals) if (nowMs - heardMs >= silenceMs) seat.rivals.delete(hardware)
    const own = scoreOf(seat)
    const isBetter = ({ score, hardware }: Rival) => score > own || (score === own && hardware > this.#self.hardware)
    const better = [...seat.rivals.values()].filter(isBetter)
    // Yields only once the better node announces the address, so that there is no gap.
    if (better.some(({ state }) => state === 'holds')) seat.isHeld = false
    if (seat.isHeld) return
    seat.biddingSinceMs = better.length < speakers ? (seat.biddingSinceMs ?? nowMs) : undefined
    if (better.length > 0 || nowMs - seat.biddingSinceMs! < settleMs) return
    seat.isHeld = true
    seat.tellAtMs = tellingMs.map((ms) => nowMs + ms)
  }
}

const scoreOf = ({ score, stays, isHeld }: Seat): number => (stays && isHeld ? score + weightUnit : score)

function stateOf({ isHeld, biddingSinceMs }: Seat): Bid['state'] {
  if (isHeld) return 'holds'
  return biddingSinceMs === undefined ? 'leaves' : 'waits'
}
