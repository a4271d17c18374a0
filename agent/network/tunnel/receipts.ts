import { pingBytes, pingOffsets } from './ping.ts'
import { kinds } from './segment.ts'
import { peerOffset, peerWords } from './shared.ts'

/** A receipt is a pong for this index, which no candidate has. */
const receiptIndex = 255
const sizeOffset = pingOffsets.sentMs
/** Shorter than a round of probing, so that every round of a transfer sees a receipt. */
const repeatMs = 200

/** Tells a peer that its large datagrams arrive. That costs far less than the MTU probes that it saves. */
export class Receipts {
  #sizeBytes = 0
  #sentMs = Number.NEGATIVE_INFINITY

  /** Returns the receipt for a datagram of this size, unless a recent one covers it. */
  due(sizeBytes: number, nowMs: number): Buffer | undefined {
    if (sizeBytes <= this.#sizeBytes && nowMs - this.#sentMs < repeatMs) return undefined
    this.#sizeBytes = sizeBytes
    this.#sentMs = nowMs
    const plain = Buffer.alloc(pingBytes)
    plain[0] = kinds.pong
    plain[pingOffsets.index] = receiptIndex
    plain.writeUInt16BE(sizeBytes, sizeOffset)
    return plain
  }
}

/** Keeps the largest size until the next round of probing takes it. Each word has one writing thread. */
export function noteSize(memory: Int32Array, slot: number, word: 'sentBytes' | 'deliveredBytes', bytes: number): void {
  const place = peerOffset(slot) + peerWords[word]
  if (bytes > Atomics.load(memory, place)) Atomics.store(memory, place, bytes)
}

/** Returns false for a pong that is no receipt. */
export function recordReceipt(memory: Int32Array, slot: number, pong: Buffer): boolean {
  if (pong[pingOffsets.index] !== receiptIndex) return false
  noteSize(memory, slot, 'deliveredBytes', pong.readUInt16BE(sizeOffset))
  return true
}
