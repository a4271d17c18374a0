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

/** An endpoint, and the socket that reaches it. */
export interface SocketEndpoint extends Endpoint {
  /** The tunnel's socket on the port of a link's path. Undefined for the tunnel's own port. */
  fd?: number
}

/** An endpoint at which a peer may be reachable. Pings and their replies identify it by index and generation. */
export interface Candidate extends SocketEndpoint {
  /** Told apart from one that had the same index before: a byte. */
  generation: number
}

export const maxCandidates = 8

/** A peer as the threads are told of it. */
export interface TunnelPeer {
  /** The node's name. */
  name: string
  /** Undefined until keys have been exchanged. Packets can only take the link until then. */
  keys: SessionSecret | undefined
  /** Its addresses and its pods', as text. */
  cidrs: string[]
  /** By index; at most `maxCandidates`. */
  candidates: (Candidate | undefined)[]
  /** Index of the candidate that packets are sent to; undefined: none. */
  current: number | undefined
  /** Packets for it are handed to the main thread instead. */
  isByLink: boolean
  /** The path MTU is not known yet, so packets that might not fit are handed to the main thread. */
  isLargeByLink: boolean
  /** The tunnel carries less than IPv6's minimum MTU, so large IPv6 packets are handed to the main thread. */
  isNarrow?: boolean
  /** The main thread is probing this peer. If not, it is notified when a pod's packet arrives. */
  isActive: boolean
  /** The peer is on a local network, so its traffic is not metered, and heartbeats are expected from it. */
  isNeighbour: boolean
  /** Set if the peer has asked for heartbeats: the interval, and the index of the candidate to send them to. */
  heartbeat: { intervalMs: number; index: number } | undefined
  /** The peer's slot in shared memory. It does not change while the peer exists. */
  slot: number
}

export interface ThreadStart {
  role: 'send' | 'receive'
  tun: number
  udp: number
  /** Reports input at `udp` and at the sockets that are shared with links. */
  epoll: number
  /** An eventfd that interrupts the thread's wait when a message has been posted. */
  signal: number
  /** The tunnel's socket at this node's overlay address. */
  own: Endpoint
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

/** Sent by the receiving thread: an idle peer's pod sent a packet, or a neighbour's heartbeats stopped or came back. */
export interface PeerEvent {
  name: string
  event: 'used' | 'lost' | 'back'
}

/** A datagram that has arrived at the wrong one of the two sockets on a link's port, with its source. */
export interface StrayDatagram extends Endpoint {
  fd: number
  datagram: Uint8Array
}

/** Sent by a thread for a packet, with its offload header, whose peer is reached over the mesh link. */
export interface LinkPacket {
  name: string
  packet: Uint8Array<ArrayBuffer>
}

/** Indexes into the shared Int32Array. */
export const words = {
  stop: 0,
  /** How many messages have been posted to the sending and to the receiving thread. */
  posted: { send: 1, receive: 2 },
  sentPackets: 3,
  sentDrops: 4,
  receivedPackets: 5,
  /** Forged, damaged or repeated datagrams, and packets from addresses that are not the peer's. */
  refused: 6,
  tooLarge: 7,
  /** Bytes of packets on their way to the main thread. */
  linkBytes: 8,
  /** Stray datagrams on their way to the receiving thread. */
  strays: 9,
  /** The start of the counters of `WireBytes`. */
  wireBytes: 16,
  peers: 48,
}

/** Offsets within a peer's slot. */
export const peerWords = {
  /** The epoch of the sending key. It restarts with each secret. */
  epoch: 0,
  /** The `trafficBits` since the last round of probing. */
  traffic: 1,
  /** How many heartbeats the peer has sent, judging by their sequence numbers, and how many have arrived. */
  heartbeatsSent: 2,
  heartbeatsReceived: 3,
  /** The largest datagram that was sent, and that the peer has confirmed, since the last round of probing. */
  sentBytes: 4,
  deliveredBytes: 5,
  candidates: 6,
}

/** What pods have exchanged with a peer. Skein's own probes do not count. */
export const trafficBits = { sent: 1, sentLarge: 2, receivedByTunnel: 4, receivedByLink: 8 }

/** Offsets within a candidate's words. */
export const candidateWords = {
  /** 1 if a ping was answered since the last round of probing. */
  answered: 0,
  pongs: 1,
  roundTripMicros: 2,
  /** Where the peer sees us: an IPv4 address, 0 for none or another; and the port. */
  observedAddress: 3,
  observedPort: 4,
}
export const wordsPerCandidate = 5
export const wordsPerPeer = peerWords.candidates + wordsPerCandidate * maxCandidates
export const maxPeers = 1024
export const memoryBytes = (words.peers + maxPeers * wordsPerPeer) * 4

export const peerOffset = (slot: number): number => words.peers + slot * wordsPerPeer

export const candidateOffset = (slot: number, index: number): number =>
  peerOffset(slot) + peerWords.candidates + index * wordsPerCandidate

/** Sets `trafficBits`. This runs for each packet, so it avoids the atomic write if they are already set. */
export function noteTraffic(memory: Int32Array, slot: number, bits: number): void {
  const word = peerOffset(slot) + peerWords.traffic
  if ((Atomics.load(memory, word) & bits) !== bits) Atomics.or(memory, word, bits)
}

export const epochOf = (memory: Int32Array, slot: number): number =>
  Atomics.load(memory, peerOffset(slot) + peerWords.epoch)

/** Each thread that encrypts has its own lane, so that no nonce is used twice. */
export const lanes = { sender: 0, receiver: 1, main: 2 }

export const isSameSecret = (one: SessionSecret | undefined, other: SessionSecret | undefined): boolean =>
  one !== undefined && other !== undefined && Buffer.compare(one.secret, other.secret) === 0

/** Milliseconds of one clock for all threads of the process. */
export const nowMs = processClockMs
