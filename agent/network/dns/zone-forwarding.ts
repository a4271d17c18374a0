import { Forwarder, type ForwarderOptions } from './forwarder.ts'
import type { Forwarding } from './resolver.ts'
import type { StubDomains } from './stub-domains.ts'
import { type Query, rcodes } from './wire.ts'

/** systemd-resolved's stub, and the file that lists the servers behind it. */
const resolved = { stubAddress: '127.0.0.53', resolvConf: '/run/systemd/resolve/resolv.conf' }

/** Gives each question to the servers of the narrowest zone that its name is in, else to the host's. */
export class ZoneForwarding implements Forwarding {
  readonly ofHost: Forwarder
  readonly #behindStub: Forwarder
  readonly #options: ForwarderOptions
  /** Zones with the same servers have one, with its cache. A site whose servers are silent holds up no other. */
  #byServers = new Map<string, Forwarder>()
  readonly #byZone = new Map<string, Forwarder>()

  constructor(options: ForwarderOptions, counters?: Forwarder['counters'], behindStub = resolved.resolvConf) {
    this.#options = options
    this.ofHost = new Forwarder(options, counters)
    this.#behindStub = new Forwarder({ ...options, resolvConf: behindStub }, this.ofHost.counters)
  }

  setZones(zones: StubDomains['zones']): void {
    const before = this.#byServers
    this.#byServers = new Map()
    this.#byZone.clear()
    for (const [zone, servers] of zones) {
      const key = JSON.stringify(servers)
      const forwarder =
        this.#byServers.get(key) ??
        before.get(key) ??
        new Forwarder({ ...this.#options, servers }, this.ofHost.counters)
      this.#byServers.set(key, forwarder)
      this.#byZone.set(zone, forwarder)
    }
    for (const [key, forwarder] of before) if (!this.#byServers.has(key)) forwarder.close()
  }

  forward(query: Query, isTcp: boolean): Promise<Uint8Array | undefined> {
    for (let skipped = 0; this.#byZone.size > 0 && skipped <= query.labels.length; skipped++) {
      const forwarder = this.#byZone.get(query.labels.slice(skipped).join('.'))
      if (forwarder !== undefined) return forwarder.forward(query, isTcp)
    }
    const isSiteName = query.labels.length === 1 || query.labels.at(-1) === 'local'
    return isSiteName ? this.#forwardSiteName(query, isTcp) : this.ofHost.forward(query, isTcp)
  }

  /**
   * systemd-resolved refuses single labels and `.local` names, unless one of its domains covers them. Only these names
   * bypass it, and only after it has failed, so its split DNS, DNSSEC and TLS still apply to all others.
   */
  async #forwardSiteName(query: Query, isTcp: boolean): Promise<Uint8Array | undefined> {
    const answer = await this.ofHost.forward(query, isTcp)
    const isFinal = answer && [rcodes.NOERROR, rcodes.NXDOMAIN].includes(answer[3]! & 15)
    if (isFinal || !this.ofHost.asks(resolved.stubAddress)) return answer
    return (await this.#behindStub.forward(query, isTcp)) ?? answer
  }

  takeProbe(labels: string[]): boolean {
    return this.ofHost.takeProbe(labels) || this.#behindStub.takeProbe(labels)
  }

  close(): void {
    this.setZones(new Map())
    this.ofHost.close()
    this.#behindStub.close()
  }
}
