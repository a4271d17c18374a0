import type HyperDHT from 'hyperdht'
import type { Reply } from 'hyperdht'
import { stableAddresses } from '../../udx/host-interfaces.ts'
import { isGlobal } from '../endpoint.ts'
import { onResponse, onTimeout } from '../internals/dht-rpc.ts'
import { type DhtObservations, natOf, type Sighting, withSighting } from './facts.ts'

/** A node behind NAT gets a response to a keepalive every 25 s. The rest is for retries at other DHT nodes. */
const silenceMs = 35_000
/** The first response may take this long on a slow line. */
const firstResponseMs = 10_000
const maxSilentHosts = 32

/** Learns from the requests that a DHT node sends anyway whether the DHT responds, and which NAT is in between. */
export class DhtObserver {
  readonly node: HyperDHT
  readonly #startedAtMs = performance.now()
  readonly #silentHosts = new Set<string>()
  #respondedAtMs: number | undefined
  #sightings: Sighting[] = []
  #addresses: readonly string[] = []
  #nat: DhtObservations['nat'] = 'unknown'

  /** @param observed called after each response and each timeout */
  constructor(node: HyperDHT, observed: () => void = () => {}) {
    this.node = node
    // Members on the same network respond to pings too, but they have no id.
    const counts = ({ id, host }: Reply['from']) =>
      (Boolean(id) || isGlobal(host)) && host !== node.remoteAddress()?.host
    onResponse(node, (response, isExternal) => {
      if (!counts(response.from)) return
      this.#responded(response, isExternal)
      observed()
    })
    onTimeout(node, (to) => {
      if (!counts(to)) return
      if (this.#silentHosts.size < maxSilentHosts) this.#silentHosts.add(to.host)
      observed()
    })
  }

  get hasResponded(): boolean {
    return this.#respondedAtMs !== undefined
  }

  /**
   * @param isConfigured the node was given a DHT or a rendezvous
   * @param isFinal the node's requests have ended, so that no first response is awaited any longer
   */
  observations(isConfigured: boolean, isFinal = false): DhtObservations {
    return {
      dht: this.#state(isConfigured, isFinal),
      nat: this.#nat,
      externalHost: this.#sightings.at(-1)?.at.host,
      silentHosts: [...this.#silentHosts],
    }
  }

  #state(isConfigured: boolean, isFinal: boolean): DhtObservations['dht'] {
    const nowMs = performance.now()
    const hasFailed = this.#silentHosts.size > 0
    if (this.#respondedAtMs === undefined) {
      if (!isConfigured && !hasFailed) return 'unused'
      return isFinal || nowMs - this.#startedAtMs >= firstResponseMs ? 'silent' : 'unknown'
    }
    if (nowMs - this.#respondedAtMs < silenceMs) return 'works'
    // A public node sends no keepalives, so its last request may have gone to the only dead node.
    return hasFailed && this.node.firewalled ? 'silent' : 'unknown'
  }

  #responded({ from, to }: Reply, isExternal: boolean): void {
    this.#respondedAtMs = performance.now()
    this.#silentHosts.clear()
    if (isExternal || !isGlobal(from.host) || !isGlobal(to.host) || this.node.destroyed) return
    const hasMoved = this.#sightings.at(-1)?.at.host !== to.host
    if (hasMoved) this.#addresses = stableAddresses()
    this.#sightings = withSighting(this.#sightings, { by: from, at: to })
    const nat = natOf(this.#sightings, this.node.socket.address().port, this.#addresses)
    // A new mapping at the same address is still that of the same NAT.
    if (nat !== 'unknown' || hasMoved) this.#nat = nat
  }
}
