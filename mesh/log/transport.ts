import type { NodeId } from '../raft/entry.ts'
import type { Paths } from '../raft/options.ts'

/** The way to the other nodes of the log: datagrams between authenticated ends, that may be lost, doubled or reordered. */
export interface Transport {
  /**
   * Never blocks and never throws; what cannot be sent is dropped. The bytes are the transport's from here on. A routine
   * datagram is a periodic heartbeat to a learner, or the response to one. It may be delayed by a few seconds, to share a
   * packet with others.
   */
  send(to: NodeId, datagram: Uint8Array, isRoutine?: boolean): void
  /** The round-trip time to a node, including nodes that forward to it. Undefined if it was not measured. */
  roundTripMs?(node: NodeId): number | undefined
  /**
   * A counter that changes whenever anything arrives on the direct link to a node, including parts of a message and
   * acknowledgements. It keeps a large message on a thin line from looking like a dead leader. Absent: that is not known.
   */
  receivedBytes?(node: NodeId): number | undefined
  /** See `Paths.isLocal`. */
  isLocal?(node: NodeId): boolean
  /** Bytes that were sent to a node and are not yet on their way. Absent: nothing waits. */
  queuedBytes?(to: NodeId): number
  /** `from` is the peer at the other end of the link, proved by its key. */
  receive(deliver: (from: NodeId, datagram: Uint8Array) => void): void
  /** `lost`: nothing will come from this peer until the link to it is there again. Absent: that is not known. */
  onLost?(lost: (peer: NodeId) => void): void
  /** `reachable`: a link or route to this node has appeared, or the node has restarted. Absent: that is not known. */
  onReachable?(reachable: (node: NodeId) => void): void
}

/** The transport's knowledge in the core's units. Slow heartbeats need `onReachable`, which ends their back-offs. */
export function pathsOf(transport: Transport, tickMs: number): Paths | undefined {
  if (transport.onReachable === undefined) return undefined
  return {
    roundTripTicks(node) {
      const roundTripMs = transport.roundTripMs?.(node)
      return roundTripMs === undefined ? undefined : roundTripMs / tickMs
    },
    receivedBytes: (node) => transport.receivedBytes?.(node),
    isLocal: (node) => transport.isLocal?.(node) === true,
  }
}
