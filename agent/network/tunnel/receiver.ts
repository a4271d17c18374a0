import { ptr } from 'bun:ffi'
import { UdpSender } from '../../../mesh/udx/udp-sender.ts'
import { formatAddress, parseCidr } from '../address/address.ts'
import { answerType } from './address-discovery-message.ts'
import { errnos, readSocketAddress, socketAddressBytes, UdpReceiver, waitFor, writeDevice } from './device.ts'
import { Decryptor, Encryptor, headerBytes, receivingSession } from './encryption.ts'
import { mtuCandidates } from './path-mtu.ts'
import { PeerTable } from './peer-table.ts'
import { kinds, Reassembler, segmentOverheadBytes } from './segment.ts'
import { pingBytes, pingOffsets, type Target, targetOf } from './sender.ts'
import {
  type AddressResponse,
  candidateOffset,
  candidateWords,
  clockWord,
  maxCandidates,
  nowMs,
  type PeerMoved,
  type ThreadPeers,
  type ThreadStart,
  type TunnelPeer,
  words,
} from './shared.ts'

const lane = 1
const idleMs = 50
/** The most datagrams to read before partly reassembled packets are flushed. */
const maxInARow = 32

/** The interval for repeating the report that a peer sends from an unknown endpoint. */
const reportAgainMs = 1000
const [maxReflectionBytes, reflectionPauseMs] = [1500, 10]
/** Family, port and address of a socket address, by its family. */
const sourceBytes = { IPv4: 8, IPv6: 24 }

interface ReceivingPeer {
  peer: TunnelPeer
  decryptor: Decryptor
  reassembler: Reassembler
  /** For answers to pings. */
  encryptor: Encryptor
  targets: (Target | undefined)[]
  /** The source of the peer's last datagram, and when that source was reported. */
  source: Buffer
  toldMs: number
  isWaiting: boolean
}

/**
 * Reads datagrams from the UDP socket, decrypts and reassembles them, and writes packets to the TUN device. Blocks its
 * thread.
 */
export class Receiver {
  readonly #tun: number
  readonly #receiver: UdpReceiver
  readonly #sender: UdpSender
  readonly #memory: Int32Array
  readonly #told: (news: PeerMoved | AddressResponse) => void
  #reflectedMs = 0
  /** By the session number in their datagrams. */
  #peers = new Map<number, ReceivingPeer>()
  #table = new PeerTable<ReceivingPeer>([])
  #waiting: ReceivingPeer[] = []
  /** The peer whose source was already checked in this read: datagrams that the kernel coalesced share one source. */
  #noted: ReceivingPeer | undefined
  #inARow = 0
  readonly #answerTo: Target
  readonly #isForBoth: boolean
  readonly #sourceBytes: number

  constructor({ tun, udp, isForBoth, memory }: ThreadStart, told: (news: PeerMoved | AddressResponse) => void) {
    this.#tun = tun
    this.#receiver = new UdpReceiver(udp)
    this.#sender = new UdpSender(udp)
    this.#memory = new Int32Array(memory)
    this.#told = told
    const { source } = this.#receiver
    this.#answerTo = { pointer: ptr(source), size: isForBoth ? socketAddressBytes : 16, bytes: source }
    this.#isForBoth = isForBoth
    this.#sourceBytes = sourceBytes[isForBoth ? 'IPv6' : 'IPv4']
  }

  setPeers({ peers }: ThreadPeers): void {
    this.#flush()
    const known = this.#peers
    this.#peers = new Map()
    for (const peer of peers) {
      const session = receivingSession(peer)
      const one = known.get(session)
      const isSame = one !== undefined && Buffer.compare(one.peer.secret, peer.secret) === 0
      this.#peers.set(session, {
        peer,
        decryptor: isSame ? one.decryptor : new Decryptor(peer),
        reassembler: isSame ? one.reassembler : new Reassembler((packet) => this.#write(packet)),
        encryptor: isSame ? one.encryptor : new Encryptor(peer, lane),
        targets: peer.candidates.map((candidate) => candidate && targetOf(candidate, this.#isForBoth)),
        source: Buffer.alloc(this.#sourceBytes),
        toldMs: 0,
        isWaiting: false,
      })
    }
    this.#table = new PeerTable([...this.#peers.values()].map((one) => [one, one.peer.cidrs.map(parseCidr)]))
  }

  /** Processes pending input, or waits briefly for some. */
  step(): void {
    const size = this.#receiver.receive()
    if (size >= 0) {
      this.#noted = undefined
      this.#takeAll(size)
      if (++this.#inARow >= maxInARow) this.#flush()
      return
    }
    this.#flush()
    // The socket also reports errors of earlier sends, such as a closed port. They are ignored.
    if (size === -errnos.EAGAIN) waitFor(this.#receiver.fd, false, idleMs)
  }

  /** Datagrams that the kernel joined are told apart by the size in their header. */
  #takeAll(size: number): void {
    const { buffer } = this.#receiver
    if (size > 0 && buffer[0] === answerType) {
      this.#takeReflection(buffer.subarray(0, size))
      return
    }
    for (let at = 0; at + headerBytes <= size; ) {
      const datagramBytes = buffer.readUInt16BE(at + 14)
      const isWhole = datagramBytes >= headerBytes && at + datagramBytes <= size
      if (!isWhole || !this.#take(at, datagramBytes)) Atomics.add(this.#memory, words.refused, 1)
      if (!isWhole) return
      at += datagramBytes
    }
  }

  /**
   * Passes on a possible response from a rendezvous. Anyone can send these, so only one per `reflectionPauseMs` is
   * accepted.
   */
  #takeReflection(bytes: Buffer): void {
    if (bytes.length > maxReflectionBytes || nowMs() - this.#reflectedMs < reflectionPauseMs) return
    this.#reflectedMs = nowMs()
    const { address, port } = readSocketAddress(this.#receiver.source)
    this.#told({ reflection: new Uint8Array(bytes), address: formatAddress(address), port })
  }

  #take(at: number, size: number): boolean {
    const { buffer } = this.#receiver
    const peer = this.#peers.get(buffer.readUInt32BE(at + 4))
    const opened = peer?.decryptor.decrypt(buffer, at, size)
    if (peer === undefined || opened === undefined) return false
    const { plain, counter } = opened
    if (this.#noted !== peer) this.#noteSource(peer)
    this.#noted = peer
    if (plain[0] === kinds.ping || plain[0] === kinds.pong) return this.#takeProbe(peer, plain)
    // A peer may only send from its own address ranges.
    if (this.#table.ofSource(plain, segmentOverheadBytes) !== peer || !peer.reassembler.push(plain, counter))
      return false
    if (!peer.isWaiting) {
      peer.isWaiting = true
      this.#waiting.push(peer)
    }
    return true
  }

  #takeProbe(peer: ReceivingPeer, plain: Buffer): boolean {
    if (plain.length < pingBytes) return false
    if (plain[0] === kinds.ping) this.#answer(peer, plain)
    else this.#takeAnswer(peer, plain)
    return true
  }

  /** Replies to the ping's source, which is the endpoint that the ping tests. */
  #answer({ encryptor }: ReceivingPeer, plain: Buffer): void {
    const { source } = this.#receiver
    const { address, port } = readSocketAddress(source)
    plain[0] = kinds.pong
    if (address.length === 4) plain.set(address, pingOffsets.observedAddress)
    plain.writeUInt16BE(port, pingOffsets.observedPort)
    encryptor.advance(Atomics.load(this.#memory, words.epoch))
    // A padded ping tests only the inbound path, so the reply is not padded.
    const size = encryptor.encrypt(plain.subarray(0, pingBytes), this.#sender.buffer)
    this.#sender.send(0, size, size, this.#answerTo)
  }

  #takeAnswer({ peer }: ReceivingPeer, plain: Buffer): void {
    const index = plain[pingOffsets.index]!
    if (index >= maxCandidates || peer.candidates[index]?.generation !== plain[pingOffsets.generation]) return
    const place = candidateOffset(peer.slot, index)
    const size = plain[pingOffsets.size]!
    if (size > 0) {
      if (size <= mtuCandidates.length) Atomics.or(this.#memory, place + candidateWords.answeredSizes, 1 << (size - 1))
      return
    }
    const now = nowMs()
    const store = (word: number, value: number) => Atomics.store(this.#memory, place + word, value)
    store(candidateWords.roundTripMicros, Math.round((now - plain.readDoubleBE(pingOffsets.sentMs)) * 1000))
    store(candidateWords.observedAddress, plain.readInt32BE(pingOffsets.observedAddress))
    store(candidateWords.observedPort, plain.readUInt16BE(pingOffsets.observedPort))
    store(candidateWords.lastPong, clockWord(now))
    Atomics.add(this.#memory, place + candidateWords.pongs, 1)
  }

  /**
   * Reports a new source endpoint. A NAT can change a peer's port at any time, and some peers are found only by their
   * packets.
   */
  #noteSource(peer: ReceivingPeer): void {
    const { source } = this.#receiver
    const bytes = this.#sourceBytes
    const isAsBefore = source.compare(peer.source, 0, bytes, 0, bytes) === 0
    if (isAsBefore && (peer.toldMs === 0 || nowMs() - peer.toldMs < reportAgainMs)) return
    source.copy(peer.source, 0, 0, bytes)
    const isKnown = peer.targets.some((target) => target?.bytes.compare(source, 0, bytes, 0, bytes) === 0)
    peer.toldMs = isKnown ? 0 : nowMs()
    if (isKnown) return
    const { address, port } = readSocketAddress(source)
    this.#told({ name: peer.peer.name, address: formatAddress(address), port })
  }

  #flush(): void {
    for (const peer of this.#waiting) {
      peer.reassembler.flush()
      peer.isWaiting = false
    }
    this.#waiting = []
    this.#inARow = 0
  }

  #write(packet: Uint8Array): void {
    if (writeDevice(this.#tun, packet) >= 0) Atomics.add(this.#memory, words.receivedPackets, 1)
    else Atomics.add(this.#memory, words.refused, 1)
  }
}
