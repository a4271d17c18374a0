import { Forwarder, type ForwarderOptions } from './forwarder.ts'
import type { Forwarding } from './resolver.ts'
import type { StubDomains } from './stub-domains.ts'
import type { Query } from './wire.ts'

/** Gives each question to the servers of the narrowest zone that its name is in, else to the host's. */
export class ZoneForwarding implements Forwarding {
  readonly ofHost: Forwarder
  readonly #options: ForwarderOptions
  /** Zones with the same servers have one, with its cache. A site whose servers are silent holds up no other. */
  #byServers = new Map<string, Forwarder>()
  readonly #byZone = new Map<string, Forwarder>()

  constructor(options: ForwarderOptions) {
    this.#options = options
    this.ofHost = new Forwarder(options)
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
    return this.ofHost.forward(query, isTcp)
  }

  takeProbe(labels: string[]): boolean {
    return this.ofHost.takeProbe(labels)
  }

  close(): void {
    this.setZones(new Map())
    this.ofHost.close()
  }
}
