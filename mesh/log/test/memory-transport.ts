import type { NodeId } from '../../raft/entry.ts'
import type { Transport } from '../transport.ts'

/** Nodes in one process, for tests: a node can be cut off from the others. */
export class MemoryNetwork {
  readonly #receivers = new Map<NodeId, (from: NodeId, datagram: Uint8Array) => void>()
  readonly #losses = new Map<NodeId, (peer: NodeId) => void>()
  readonly #cut = new Set<NodeId>()
  readonly #arrivals = new Map<NodeId, (peer: NodeId) => void>()
  /** Reports new links, so that nodes use slow heartbeats. Set it before the first node starts. */
  reportsLinks = false
  /** Told of each datagram. */
  observe: ((from: NodeId, to: NodeId, datagram: Uint8Array, isRoutine: boolean) => void) | undefined

  transport(id: NodeId): Transport {
    return {
      send: (to, datagram, isRoutine = false) => {
        this.observe?.(id, to, datagram, isRoutine)
        setImmediate(() => {
          if (!this.#cut.has(id) && !this.#cut.has(to)) this.#receivers.get(to)?.(id, datagram)
        })
      },
      receive: (deliver) => {
        this.#receivers.set(id, deliver)
      },
      onLost: (lost) => {
        this.#losses.set(id, lost)
      },
      onReachable: this.reportsLinks ? (reachable) => void this.#arrivals.set(id, reachable) : undefined,
    }
  }

  /** The node is gone, or cannot be reached. */
  cut(id: NodeId): void {
    this.#cut.add(id)
    for (const [other, lost] of this.#losses) if (other !== id) lost(id)
  }

  /** As after a power cut: no other node is told. */
  silence(id: NodeId): void {
    this.#cut.add(id)
  }

  heal(id: NodeId): void {
    this.#cut.delete(id)
    for (const [other, reachable] of this.#arrivals) {
      if (other === id) continue
      reachable(id)
      this.#arrivals.get(id)?.(other)
    }
  }
}
