import type { Client } from '../../../../../../api/client/client.ts'
import { roundMs } from '../../../../../control/object/failover-timing.ts'
import { Reconciler } from '../../../../../framework/reconciler.ts'
import { NeighbourWatch } from '../../../failover/neighbour-watch.ts'
import { ReportWriter } from '../../../failover/report-writer.ts'
import type { Host } from './host.ts'

/** The real neighbour watch and its reports, with simulated links and ARP. */
export class SimulatedNeighbours {
  readonly #watch = new NeighbourWatch()
  readonly #writer: ReportWriter
  readonly #rounds = new Reconciler({ reconcile: () => this.#round(), failed() {}, retry: roundMs })

  constructor(
    private readonly host: Host,
    client: Client,
    private readonly onSilent: () => void,
  ) {
    this.#writer = new ReportWriter(client, host.name, host.log)
    this.noticeLinks()
  }

  noticeLinks(): void {
    for (const other of this.host.site.hosts) if (this.host.isLinkedWith(other)) this.#watch.linked(other.name)
    this.#writer.set(this.#watch.reported)
    this.#rounds.wakeAfter(this.host.world.random.integer(2000, 6000))
  }

  stop(): void {
    this.#writer.stop()
    void this.#rounds.stop()
  }

  #round(): number | undefined {
    const { host } = this
    const results = host.site.hosts
      .filter((other) => !host.isLinkedWith(other))
      .map((other) => ({ name: other.name, hasResponded: host.sharesNetworkWith(other), hasWitness: host.hasCable }))
    const before = this.#watch.silent.length
    const nextMs = this.#watch.round(results, performance.now(), performance.now() - host.bootedMs)
    this.#writer.set(this.#watch.reported)
    if (this.#watch.silent.length > before) this.onSilent()
    return nextMs
  }
}
