import { allocatePacket, type Header, headerBytes, type Packet, PacketType, writeHeader } from './packet.ts'
import type { PathMtu, ProbeRound } from './path-mtu.ts'
import type { Seq } from './sequence.ts'

/**
 * Skein's additions for the path MTU are heartbeats with a payload, which libudx only acknowledges, and
 * which relays forward. The first byte is the kind. A probe and its response go on with the round (u8) and the size (u16).
 */
const kinds = { probe: 1, response: 2, firstHalf: 3, secondHalf: 4 }
const probeBytes = 4

interface PathControlOwner {
  header(): Omit<Header, 'types'>
  send(datagram: Uint8Array): void
}

/** Sends and answers MTU probes, and carries a packet in two halves when the path has become too narrow for it. */
export class PathControl {
  readonly #mtu: PathMtu
  readonly #owner: PathControlOwner
  #firstHalf: { seq: Seq; bytes: Uint8Array } | undefined

  constructor(mtu: PathMtu, owner: PathControlOwner) {
    this.#mtu = mtu
    this.#owner = owner
  }

  /** `overheadBytes` are the IP and UDP headers. */
  probe({ id, sizes }: ProbeRound, overheadBytes: number): void {
    for (const size of [...sizes, 0]) {
      const payload = Buffer.alloc(Math.max(probeBytes, size - overheadBytes - headerBytes))
      payload.set([kinds.probe, id, size >> 8, size & 255])
      this.#send(payload)
    }
  }

  /** A packet has its sequence number, and cannot be cut again. Only a peer that knows halves has let the MTU grow. */
  sendInHalves(datagram: Uint8Array, seq: Seq): void {
    const middle = datagram.length >> 1
    this.#send(Buffer.concat([Buffer.of(kinds.firstHalf), datagram.subarray(0, middle)]), seq)
    this.#send(Buffer.concat([Buffer.of(kinds.secondHalf), datagram.subarray(middle)]), seq)
  }

  /** Takes a heartbeat with a payload. Returns the datagram that it completes, if any. */
  receive({ payload, seq }: Packet, nowMs: number): Uint8Array | undefined {
    if (payload.length < probeBytes) return undefined
    const [kind, id, high, low] = payload as unknown as [number, number, number, number]
    const sizeBytes = (high << 8) | low
    if (kind === kinds.probe) {
      this.#send(Buffer.of(kinds.response, id, high, low))
      this.#mtu.probed(sizeBytes, nowMs)
    } else if (kind === kinds.response) this.#mtu.answered(id, sizeBytes, nowMs)
    else if (kind === kinds.firstHalf) this.#firstHalf = { seq, bytes: payload.subarray(1) }
    else if (kind === kinds.secondHalf && this.#firstHalf?.seq === seq) {
      const { bytes } = this.#firstHalf
      this.#firstHalf = undefined
      const whole = Buffer.concat([bytes, payload.subarray(1)])
      return whole.length >= headerBytes ? whole : undefined
    }
    return undefined
  }

  #send(payload: Uint8Array, seq?: Seq): void {
    const header = this.#owner.header()
    const datagram = allocatePacket(payload.length)
    writeHeader(datagram, { ...header, types: PacketType.HEARTBEAT, seq: seq ?? header.seq })
    datagram.set(payload, headerBytes)
    this.#owner.send(datagram)
  }
}
