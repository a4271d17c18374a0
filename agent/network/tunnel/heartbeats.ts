import { kinds } from './segment.ts'
import { type PeerEvent, peerOffset, peerWords, type TunnelPeer } from './shared.ts'

/** The intervals that a node may request from a neighbour. */
export const heartbeatIntervalsMs = { fast: 250, slow: 5000 }
const toleratedMisses = 4
/** A heartbeat holds its kind, a sequence number, and the time until the next one. */
const [heartbeatBytes, sequenceOffset, intervalOffset] = [4, 1, 2]
/** With more heartbeats a second than this, reading them in batches takes fewer wake-ups than waiting for each. */
const frequentPerSecond = 3

interface Neighbour<P> {
  to: P
  sentSequence: number
  sentIntervalMs: number | undefined
  sendAtMs: number
  receivedSequence: number | undefined
  /** The interval that the peer's last heartbeat announced. */
  expectedMs: number
  silentMs: number
  isLost: boolean
}

/**
 * Sends and watches the one-way heartbeats between neighbours on a local network. One tick serves all neighbours. The
 * caller passes the time and does the I/O.
 */
export class Heartbeats<P extends { peer: TunnelPeer }> {
  /** True if heartbeats should be read in batches. Ticks are then at most 250 ms apart. */
  areFrequent = false
  readonly #memory: Int32Array
  readonly #report: (event: PeerEvent) => void
  readonly #send: (to: P, index: number, plain: Buffer) => void
  #neighbours = new Map<string, Neighbour<P>>()
  #tickedMs = 0
  #tickAtMs = 0

  constructor(
    memory: Int32Array,
    report: (event: PeerEvent) => void,
    send: (to: P, index: number, plain: Buffer) => void,
  ) {
    this.#memory = memory
    this.#report = report
    this.#send = send
  }

  setPeers(peers: P[]): void {
    const known = this.#neighbours
    this.#neighbours = new Map()
    for (const to of peers) {
      const { name, isNeighbour, heartbeat } = to.peer
      if (!isNeighbour && heartbeat === undefined) continue
      const sending = { sentSequence: 0, sentIntervalMs: undefined, sendAtMs: 0 }
      const watching = {
        receivedSequence: undefined,
        expectedMs: heartbeatIntervalsMs.slow,
        silentMs: 0,
        isLost: false,
      }
      const one = known.get(name)
      this.#neighbours.set(name, { ...sending, ...watching, ...one, ...(!one?.to.peer.isNeighbour && watching), to })
    }
    this.#tickAtMs = 0
  }

  /** Takes a received heartbeat. Returns false if it is malformed. */
  take(name: string, plain: Buffer): boolean {
    if (plain.length < heartbeatBytes) return false
    const one = this.#neighbours.get(name)
    if (!one?.to.peer.isNeighbour) return true
    const sequence = plain[sequenceOffset]!
    const gap = (sequence - (one.receivedSequence ?? sequence - 1)) & 255
    const slot = peerOffset(one.to.peer.slot)
    // A larger gap is an outage or a restart, and says nothing about the loss rate.
    Atomics.add(this.#memory, slot + peerWords.heartbeatsSent, gap > toleratedMisses ? 1 : gap)
    Atomics.add(this.#memory, slot + peerWords.heartbeatsReceived, 1)
    const expectedMs = Math.max(heartbeatIntervalsMs.fast, plain.readUInt16BE(intervalOffset))
    if (one.isLost) this.#report({ name, event: 'back' })
    if (one.isLost || expectedMs < one.expectedMs) this.#tickAtMs = 0
    // The tick that follows adds the time since the previous tick, which must not count as silence.
    Object.assign(one, { receivedSequence: sequence, expectedMs, silentMs: Number.NEGATIVE_INFINITY, isLost: false })
    return true
  }

  /** Call this after reading the socket. Returns the time until the next call is due, which may be Infinity. */
  tick(nowMs: number): number {
    if (nowMs < this.#tickAtMs) return this.#tickAtMs - nowMs
    let intervalMs = Number.POSITIVE_INFINITY
    let perSecond = 0
    for (const one of this.#neighbours.values()) {
      intervalMs = Math.min(intervalMs, this.#sendIfDue(one, nowMs))
      if (!one.to.peer.isNeighbour || !this.#watch(one, nowMs - this.#tickedMs)) continue
      intervalMs = Math.min(intervalMs, one.expectedMs)
      perSecond += 1000 / one.expectedMs
    }
    this.areFrequent = perSecond > frequentPerSecond
    if (this.areFrequent) intervalMs = Math.min(intervalMs, heartbeatIntervalsMs.fast)
    this.#tickedMs = nowMs
    this.#tickAtMs = nowMs + intervalMs
    return intervalMs
  }

  /** Returns the time until this neighbour's next heartbeat. */
  #sendIfDue(one: Neighbour<P>, nowMs: number): number {
    const { heartbeat } = one.to.peer
    if (heartbeat === undefined) return Number.POSITIVE_INFINITY
    const { intervalMs, index } = heartbeat
    // Sending up to half an interval early aligns all neighbours to the same ticks.
    if (intervalMs !== one.sentIntervalMs || nowMs >= one.sendAtMs - intervalMs / 2) {
      const plain = Buffer.of(kinds.heartbeat, ++one.sentSequence & 255, 0, 0)
      plain.writeUInt16BE(intervalMs, intervalOffset)
      this.#send(one.to, index, plain)
      one.sentIntervalMs = intervalMs
      one.sendAtMs = nowMs + intervalMs
    }
    return one.sendAtMs - nowMs
  }

  /** Returns false once the neighbour is lost. */
  #watch(one: Neighbour<P>, elapsedMs: number): boolean {
    if (one.isLost) return false
    // A late tick counts as one interval, because the whole machine may have been paused.
    one.silentMs = Math.max(0, one.silentMs + Math.min(elapsedMs, one.expectedMs))
    one.isLost = one.silentMs >= toleratedMisses * one.expectedMs
    if (one.isLost) this.#report({ name: one.to.peer.name, event: 'lost' })
    return !one.isLost
  }
}
