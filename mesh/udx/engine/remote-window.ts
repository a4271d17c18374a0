import type { Packet } from './packet.ts'
import { distance, type Seq } from './sequence.ts'

/** libudx's receive window, which is assumed until the peer advertises one. */
const initialBytes = 4 * 1024 * 1024
/** The sender must keep all unacknowledged data, so a larger advertised window is capped. */
const maxBytes = 16 * 1024 * 1024

/** The peer's receive window. As in TCP, a reordered packet must not overwrite the window of a newer one. */
export class RemoteWindow {
  bytes = initialBytes
  /** The sequence number of the packet that last set the window. */
  seq: Seq = 0
  #ack: Seq

  constructor(firstSeq: Seq) {
    this.#ack = firstSeq
  }

  /** Takes the window that a packet advertises. Returns false if the packet is outdated. */
  update({ seq, ack, rwnd }: Packet): boolean {
    const bySeq = distance(seq, this.seq)
    if (bySeq < 0 || (bySeq === 0 && distance(ack, this.#ack) < 0)) return false
    this.seq = seq
    this.#ack = ack
    this.bytes = Math.min(rwnd, maxBytes)
    return true
  }
}
