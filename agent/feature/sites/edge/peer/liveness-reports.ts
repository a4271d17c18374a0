import type { PeerKey } from '../../../../../mesh/link/links.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../../mesh/node/index.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { aliveEdgesCall, silenceMs } from '../protocol/messages.ts'
import { EdgeLiveness } from './liveness.ts'

/** Reports the edge nodes that this peer hears to the leader, and collects such reports while this peer leads. */
export class LivenessReports {
  readonly #mesh: Mesh
  readonly #heardMs = new Map<PeerKey, number>()
  readonly #failed = new Set<PeerKey>()
  readonly #reconciler: Reconciler
  #collected = { term: 0, liveness: new EdgeLiveness() }
  #reported = ''

  constructor(mesh: Mesh, log: Logger) {
    this.#mesh = mesh
    this.#reconciler = new Reconciler({
      reconcile: () => this.#report(),
      failed: ({ message }) => log.debug('the edge nodes were not reported to the leader', { error: message }),
      retry: { firstMs: 500, maxMs: 10_000 },
    })
    mesh.followEdges({
      alive: () => this.#liveness.alive(mesh.consensus.alive),
      failed: () => this.#liveness.failed(mesh.consensus.alive, mesh.clock.monotonicMs()),
    })
    // Also at the start, because the leader may still have a report from before a restart.
    void mesh.leadership.follow(async () => this.#reconciler.wake())
  }

  heard(edge: PeerKey): void {
    if (!this.#heardMs.has(edge)) this.#reconciler.wake()
    this.#heardMs.set(edge, this.#mesh.clock.monotonicMs())
  }

  failedProbe(edge: PeerKey): void {
    this.#heardMs.delete(edge)
    this.#failed.add(edge)
    this.#reconciler.wake()
  }

  collect(peer: PeerKey, edges: readonly PeerKey[], failed?: readonly PeerKey[]): void {
    this.#liveness.report(peer, edges, this.#mesh.clock.monotonicMs(), failed)
  }

  stop(): void {
    void this.#reconciler.stop()
  }

  get #liveness(): EdgeLiveness {
    const { term } = this.#mesh.consensus.leadership
    if (this.#collected.term !== term) this.#collected = { term, liveness: new EdgeLiveness() }
    return this.#collected.liveness
  }

  async #report(): Promise<number | undefined> {
    const { clock, consensus, links, tunnels } = this.#mesh
    const { leader, term } = consensus.leadership
    for (const [edge, atMs] of this.#heardMs) if (clock.monotonicMs() - atMs >= silenceMs) this.#heardMs.delete(edge)
    const edges = [...this.#heardMs.keys()]
    // Sent only once, because the result of a probe is soon outdated.
    const failed = this.#failed.size > 0 ? [...this.#failed] : undefined
    this.#failed.clear()
    // A new leader starts without reports, so an empty one is not repeated.
    const report = edges.length === 0 ? 'none' : `${term} ${edges.join()}`
    if (leader !== null && (failed || report !== this.#reported)) {
      this.#reported = ''
      if (leader === links.self) this.collect(leader, edges, failed)
      else await aliveEdgesCall.ask(tunnels, leader, { edges, failed })
      this.#reported = report
    }
    return edges.length === 0 ? undefined : Math.min(...this.#heardMs.values()) + silenceMs - clock.monotonicMs()
  }
}
