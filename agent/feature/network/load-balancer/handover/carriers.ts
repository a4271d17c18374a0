/**
 * The other nodes that carry connections at an address, because they hold it or once held it. Pure.
 *
 * Only a carrier has the state of its connections. The address's holder therefore forwards their packets to the carrier,
 * and resets their clients once the carrier is gone.
 */
import { familyOfText, ofFamily, parseAddress } from '../../../../network/address/address.ts'
import { type Bidder, heartbeatMs, silenceMs } from '../election/election.ts'
import { type ConnectionPage, maxPages } from './connection-pages.ts'

/** A carrier that is silent for this long is gone. A link may be lost for ten seconds, and takes a moment to come up. */
export const carrierSilenceMs = 12_000
/** If no node can serve an address, its next holder may come much later, and must still reset the clients. */
const rememberMs = 3_600_000
const contestMs = 3 * heartbeatMs
/** For each address. Beyond it, the carrier that was heard least recently is forgotten. */
const maxCarriers = 8

interface Carrier {
  nextHop: string
  heardMs: number
  /** Its last run of bids as the holder. */
  run: { fromMs: number; toMs: number }
  /** When it last held the address for longer than a contest between two holders takes. */
  heldMs: number
  pages: (string | undefined)[]
  isFinal: boolean
  isReset: boolean
  isOrphaned: boolean
}

export interface Forwarding {
  address: string
  /** The last holder. It gets all packets that no other node is known to want, because its list lags behind. */
  nextHop: string
  /** The hardware addresses of all carriers. */
  hardware: string[]
  /** Earlier holders, with their connections. */
  earlier: Pick<Carrier, 'nextHop' | 'pages'>[]
}

export interface Handover {
  forwardings: Forwarding[]
  /** Each carrier's connections are returned once after it has gone. */
  resets: { address: string; pages: Carrier['pages'] }[]
  /** The addresses, each once, at which a carrier has gone while this node is not the holder. */
  orphaned: string[]
}

export class Carriers {
  /** By address, and then by hardware address. */
  readonly #carriers = new Map<string, Map<string, Carrier>>()

  heardHolder(address: string, { hardware, nextHops = [] }: Bidder, nowMs: number): void {
    const carrier = this.#heard(address, hardware, ofFamily(nextHops, familyOfText(address))[0], nowMs)
    if (!carrier) return
    carrier.run = { fromMs: nowMs - carrier.run.toMs < silenceMs ? carrier.run.fromMs : nowMs, toMs: nowMs }
    if (nowMs - carrier.run.fromMs >= contestMs) carrier.heldMs = nowMs
    carrier.isFinal = false
  }

  heardPage({ address, hardware, nextHop, index, count, connections, isFinal }: ConnectionPage, nowMs: number): void {
    const carrier = count <= maxPages ? this.#heard(address, hardware, nextHop, nowMs) : undefined
    if (!carrier) return
    carrier.pages.length = count
    if (index < count) carrier.pages[index] = connections
    carrier.isFinal = isFinal === true
  }

  /** @param returnedMs when this node's own isolation ended; a carrier could not be heard before that */
  decide(holds: (address: string) => boolean, returnedMs: number, nowMs: number): Handover {
    const handover: Handover = { forwardings: [], resets: [], orphaned: [] }
    for (const [address, carriers] of this.#carriers) {
      const alive: Carrier[] = []
      for (const [hardware, carrier] of carriers) {
        const isGone = carrier.isFinal || nowMs - Math.max(carrier.heardMs, returnedMs) >= carrierSilenceMs
        if (nowMs - carrier.heardMs >= rememberMs) carriers.delete(hardware)
        else if (!isGone) {
          alive.push(carrier)
          carrier.isReset = carrier.isOrphaned = false
        } else if (holds(address) && !carrier.isReset) {
          handover.resets.push({ address, pages: [...carrier.pages] })
          carrier.isReset = true
        } else if (!carrier.isReset && !carrier.isOrphaned && carrier.pages.length > 0) {
          handover.orphaned.push(address)
          carrier.isOrphaned = true
        }
      }
      if (carriers.size === 0) this.#carriers.delete(address)
      if (alive.length === 0 || !holds(address)) continue
      const [last, ...earlier] = alive.sort((one, other) => other.heldMs - one.heldMs)
      const listed = earlier.map(({ nextHop, pages }) => ({ nextHop, pages: [...pages] }))
      handover.forwardings.push({
        address,
        nextHop: last!.nextHop,
        hardware: [...carriers.keys()].sort(),
        earlier: listed,
      })
    }
    return handover
  }

  #heard(address: string, hardware: string, nextHop: string | undefined, nowMs: number): Carrier | undefined {
    const carriers = this.#carriers.getOrInsertComputed(address, () => new Map())
    const known = carriers.get(hardware)
    const isValid = (hop: string) =>
      hop === known?.nextHop || parseAddress(hop)?.length === parseAddress(address)?.length
    if (nextHop === undefined || !isValid(nextHop) || !/^[0-9a-f]{12}$/.test(hardware)) return undefined
    const carrier = known ?? {
      nextHop,
      heardMs: nowMs,
      run: { fromMs: nowMs, toMs: nowMs },
      heldMs: 0,
      pages: [],
      isFinal: false,
      isReset: false,
      isOrphaned: false,
    }
    // The map's order is that of the last frames.
    carriers.delete(hardware)
    carriers.set(hardware, Object.assign(carrier, { nextHop, heardMs: nowMs }))
    if (carriers.size > maxCarriers) carriers.delete(carriers.keys().next().value!)
    return carrier
  }
}
