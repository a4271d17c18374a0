import { processClockMs } from '../../../mesh/clock/process-clock.ts'
import type { SessionSecret } from './encryption.ts'

/** Where datagrams go: the address as text, and the UDP port. */
export interface Endpoint {
  address: string
  port: number
}

/** For people. */
export const formatEndpoint = ({ address, port }: Endpoint): string =>
  address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`

/** An endpoint at which a peer may be reachable. Pings and their replies identify it by index and generation. */
export interface Candidate extends Endpoint {
  /** Told apart from one that had the same index before: a byte. */
  generation: number
}

export const maxCandidates = 8

/** A peer as the threads are told of it. */
export interface TunnelPeer extends SessionSecret {
  /** The node's name. */
  name: string
  /** Its addresses and its pods', as text. */
  cidrs: string[]
  /** By index; at most `maxCandidates`. */
  candidates: (Candidate | undefined)[]
  /** Index of the candidate that packets are sent to; undefined: none. */
  current: number | undefined
  /** Packets for it are handed to the main thread instead. */
  isByLink: boolean
  /** The peer's slot in shared memory. It does not change while the peer exists. */
  slot: number
}

export interface ThreadStart {
  role: 'send' | 'receive'
  tun: number
  udp: number
  /** The UDP socket speaks IPv4 and IPv6. */
  isForBoth: boolean
  memory: SharedArrayBuffer
}

export interface ThreadPeers {
  peers: TunnelPeer[]
}

/** Sent by a thread when a peer's datagrams come from an endpoint that is not one of its candidates. */
export interface PeerMoved extends Endpoint {
  name: string
}

/** Sent by a thread for a datagram that looks like a rendezvous' response, with its source. */
export interface AddressResponse extends Endpoint {
  reflection: Uint8Array
}

/** Sent by a thread for a packet, with its offload header, whose peer is reached over the mesh link. */
export interface LinkPacket {
  name: string
  packet: Uint8Array<ArrayBuffer>
}

/** Indexes into the shared Int32Array. */
export const words = {
  stop: 0,
  epoch: 2,
  sentPackets: 3,
  sentDrops: 4,
  receivedPackets: 5,
  /** Forged, damaged or repeated datagrams, and packets from addresses that are not the peer's. */
  refused: 6,
  tooLarge: 7,
  /** Of packets on their way to the main thread. */
  linkBytes: 8,
  /** Between two rounds of pings. */
  pingIntervalMs: 9,
  peers: 16,
}

/** Of each candidate. */
export const candidateWords = {
  pings: 0,
  pongs: 1,
  roundTripMicros: 2,
  /** `clockWord` of the last answer; only where `pongs` is not 0. */
  lastPong: 3,
  /** Where the peer sees us: an IPv4 address, 0 for none or another; and the port. */
  observedAddress: 4,
  observedPort: 5,
  /** A bit for each of `mtuCandidates` that was answered since the sending thread looked. */
  answeredSizes: 6,
  /** The largest IP packet that passes; 0 until it is known. */
  pathBytes: 7,
}
export const wordsPerCandidate = 8
export const wordsPerPeer = wordsPerCandidate * maxCandidates
export const maxPeers = 1024
export const memoryBytes = (words.peers + maxPeers * wordsPerPeer) * 4

export const candidateOffset = (slot: number, index: number): number =>
  words.peers + slot * wordsPerPeer + index * wordsPerCandidate

/** Milliseconds of one clock for all threads of the process. */
export const nowMs = processClockMs

/** The unit of times in a word: it comes round in 8 years. */
const wordMs = 64
/** Another thread may have written a word just after the time was taken that it is compared to. */
const aheadWords = 1000

/** A time in a word. */
export const clockWord = (ms: number): number => Math.floor(ms / wordMs) | 0

/** Milliseconds since a `clockWord`. */
export function sinceWord(word: number, ms: number): number {
  const passed = (clockWord(ms) - word) | 0
  if (passed < 0 && passed > -aheadWords) return 0
  return (passed >>> 0) * wordMs
}

/** Rounds of pings that may go without an answer before a path counts as dead. */
const aliveRounds = 4

/** A path that answered this recently is alive. */
export const aliveMsOf = (memory: Int32Array): number => aliveRounds * Atomics.load(memory, words.pingIntervalMs)

/** True when the candidate answered lately. */
export function isAlive(memory: Int32Array, slot: number, index: number, ms: number): boolean {
  const place = candidateOffset(slot, index)
  if (Atomics.load(memory, place + candidateWords.pongs) === 0) return false
  return sinceWord(Atomics.load(memory, place + candidateWords.lastPong), ms) <= aliveMsOf(memory)
}
