import { readSocketAddress } from './device.ts'
import { kinds } from './segment.ts'
import { candidateOffset, candidateWords, maxCandidates, nowMs, type TunnelPeer } from './shared.ts'

/**
 * A ping holds its kind, the candidate's index and generation, an unused byte, and the time it was
 * sent. The pong adds the IPv4 address and port that the ping came from.
 */
export const pingBytes = 18
export const pingOffsets = { index: 1, generation: 2, sentMs: 4, observedAddress: 12, observedPort: 16 }

export function encodePing(index: number, generation: number): Buffer {
  const plain = Buffer.alloc(pingBytes)
  plain[0] = kinds.ping
  plain[pingOffsets.index] = index
  plain[pingOffsets.generation] = generation
  plain.writeDoubleBE(nowMs(), pingOffsets.sentMs)
  return plain
}

/** Turns a ping into its reply, in place. */
export function pongTo(ping: Buffer, source: Buffer): Buffer {
  const { address, port } = readSocketAddress(source)
  ping[0] = kinds.pong
  if (address.length === 4) ping.set(address, pingOffsets.observedAddress)
  ping.writeUInt16BE(port, pingOffsets.observedPort)
  return ping.subarray(0, pingBytes)
}

/** Stores a pong's results in shared memory, where the next round of probing reads them. */
export function recordPong(memory: Int32Array, peer: TunnelPeer, pong: Buffer): void {
  const index = pong[pingOffsets.index]!
  if (index >= maxCandidates || peer.candidates[index]?.generation !== pong[pingOffsets.generation]) return
  const place = candidateOffset(peer.slot, index)
  const store = (word: number, value: number) => Atomics.store(memory, place + word, value)
  store(candidateWords.roundTripMicros, Math.round((nowMs() - pong.readDoubleBE(pingOffsets.sentMs)) * 1000))
  store(candidateWords.observedAddress, pong.readInt32BE(pingOffsets.observedAddress))
  store(candidateWords.observedPort, pong.readUInt16BE(pingOffsets.observedPort))
  Atomics.add(memory, place + candidateWords.pongs, 1)
  store(candidateWords.answered, 1)
}
