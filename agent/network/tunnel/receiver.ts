import { ptr } from 'bun:ffi'
import { UdpSender } from '../../../mesh/udx/udp-sender.ts'
import { addressOf, formatAddress, parseCidr } from '../address/address.ts'
import { innerIndex } from './candidates.ts'
import {
  readSocketAddress,
  socketAddress,
  socketAddressBytes,
  UdpReceiver,
  waitForInput,
  writeDevice,
} from './device.ts'
import { Decryptor, dataType, Encryptor, encryptionOverheadBytes, headerBytes, receivingSession } from './encryption.ts'
import { Heartbeats } from './heartbeats.ts'
import { safeDatagramBytes } from './packet-sizes.ts'
import { PeerTable } from './peer-table.ts'
import { pingBytes, pingOffsets, pongTo, recordPong } from './ping.ts'
import { probeFilter } from './probe-packets.ts'
import { Receipts, recordReceipt } from './receipts.ts'
import { kinds, Reassembler, segmentOverheadBytes } from './segment.ts'
import {
  epochOf,
  isSameSecret,
  lanes,
  noteTraffic,
  nowMs,
  type PeerEvent,
  type PeerMoved,
  type StrayDatagram,
  type ThreadPeers,
  type ThreadStart,
  type TunnelPeer,
  trafficBits,
  words,
} from './shared.ts'
import { type Target, targetOf } from './target.ts'
import { WireBytes } from './wire-bytes.ts'

type News = PeerMoved | StrayDatagram | PeerEvent

/** The most datagrams to read before partly reassembled packets are flushed. */
const maxInARow = 32

/** The interval for repeating the report that a peer sends from an unknown endpoint. */
const reportAgainMs = 1000
/** Family, port and address of a socket address, by its family. */
const sourceBytes = { IPv4: 8, IPv6: 24 }

interface ReceivingPeer {
  peer: TunnelPeer
  decryptor: Decryptor
  reassembler: Reassembler
  receipts: Receipts
  /** For pongs and heartbeats. */
  encryptor: Encryptor
  targets: (Target | undefined)[]
  /** The source of the peer's last datagram, and when that source was reported. */
  source: Buffer
  toldMs: number
  isWaiting: boolean
  /** The peer is idle, so the main thread must be notified of the next pod packet. */
  reportsUse: boolean
}

/**
 * Reads datagrams from the UDP sockets, decrypts and reassembles them, and writes packets to the TUN device. Blocks its
 * thread.
 */
export class Receiver {
  readonly #tun: number
  /** The socket on the tunnel's own port. */
  readonly #udp: number
  readonly #receiver: UdpReceiver
  readonly #sender: UdpSender
  readonly #memory: Int32Array
  readonly #told: (news: News) => void
  readonly #signal: number
  readonly #isProbe: ReturnType<typeof probeFilter>
  readonly #wire: WireBytes
  readonly #heartbeats: Heartbeats<ReceivingPeer>
  #isAnyActive = false
  /** By the session number in their datagrams. */
  #peers = new Map<number, ReceivingPeer>()
  #table = new PeerTable<ReceivingPeer>([])
  #waiting: ReceivingPeer[] = []
  /** The peer whose source was already checked in this read: datagrams that the kernel coalesced share one source. */
  #noted: ReceivingPeer | undefined
  #inARow = 0
  #socketsSinceTick = 0
  readonly #answerTo: Target
  readonly #isForBoth: boolean
  readonly #sourceBytes: number

  constructor({ tun, udp, epoll, signal, own, isForBoth, memory }: ThreadStart, told: (news: News) => void) {
    this.#tun = tun
    this.#udp = udp
    this.#receiver = new UdpReceiver(epoll, udp)
    this.#sender = new UdpSender(udp)
    this.#memory = new Int32Array(memory)
    this.#told = told
    this.#signal = signal
    this.#isProbe = probeFilter(own)
    this.#wire = new WireBytes(memory, lanes.receiver)
    this.#heartbeats = new Heartbeats(this.#memory, told, (to, index, plain) => {
      if (to.targets[index] !== undefined) this.#send(to, plain, to.targets[index], true)
    })
    const { source } = this.#receiver
    this.#answerTo = { pointer: ptr(source), size: socketAddressBytes, bytes: source }
    this.#isForBoth = isForBoth
    this.#sourceBytes = sourceBytes[isForBoth ? 'IPv6' : 'IPv4']
  }

  setPeers({ peers }: ThreadPeers): void {
    this.#flush()
    const known = this.#peers
    this.#peers = new Map()
    for (const peer of peers) {
      const { keys } = peer
      if (keys === undefined) continue
      const session = receivingSession(keys)
      const one = known.get(session)
      const isSame = one !== undefined && isSameSecret(one.peer.keys, keys)
      this.#peers.set(session, {
        peer,
        decryptor: isSame ? one.decryptor : new Decryptor(keys),
        reassembler: isSame ? one.reassembler : new Reassembler((packet) => this.#write(packet)),
        receipts: new Receipts(),
        encryptor: isSame ? one.encryptor : new Encryptor(keys, lanes.receiver),
        targets: peer.candidates.map((candidate) => candidate && targetOf(candidate, this.#isForBoth)),
        source: Buffer.alloc(this.#sourceBytes),
        toldMs: 0,
        isWaiting: false,
        reportsUse: !peer.isActive,
      })
    }
    this.#isAnyActive = peers.some(({ isActive }) => isActive)
    this.#heartbeats.setPeers([...this.#peers.values()])
    this.#table = new PeerTable([...this.#peers.values()].map((one) => [one, one.peer.cidrs.map(parseCidr)]))
  }

  /** Processes one read from a socket, or waits for a datagram, a message or the next heartbeat. */
  step(): void {
    // A socket also reports errors of earlier sends, such as a closed port. They are ignored.
    const size = this.#receiver.receive()
    if (size >= 0) {
      this.#takeAll(size)
      if (++this.#inARow < maxInARow) return
    }
    this.#flush()
    const hasInput = this.#receiver.nextSocket()
    // Heartbeats that wait in another socket must not count as missed.
    if (hasInput && size < 0 && ++this.#socketsSinceTick < maxInARow) return
    this.#socketsSinceTick = 0
    const waitMs = this.#heartbeats.tick(nowMs())
    if (hasInput) return
    // While only heartbeats are expected, they are read in one batch at the next tick instead of waking the thread.
    const isBatching = !this.#isAnyActive && this.#heartbeats.areFrequent
    waitForInput(isBatching ? undefined : this.#receiver.epoll, this.#signal, waitMs)
    this.#receiver.nextSocket()
  }

  takeStray({ fd, datagram, address, port }: StrayDatagram): void {
    Atomics.sub(this.#memory, words.strays, 1)
    this.#receiver.fd = fd
    this.#receiver.buffer.set(datagram)
    this.#receiver.source.set(socketAddress(addressOf(address), port))
    this.#takeAll(datagram.length)
  }

  /** Datagrams that the kernel joined are told apart by the size in their header. All but the last are of one size. */
  #takeAll(size: number): void {
    const { buffer } = this.#receiver
    this.#noted = undefined
    let authenticBytes = 0
    for (let at = 0; at + headerBytes <= size;) {
      if (buffer[at] !== dataType && authenticBytes > 0) {
        this.#returnToLink(buffer.subarray(at, Math.min(size, at + authenticBytes)))
        at += authenticBytes
        continue
      }
      const datagramBytes = buffer.readUInt16BE(at + 14)
      const isWhole = datagramBytes >= headerBytes && at + datagramBytes <= size
      if (isWhole && this.#take(at, datagramBytes)) authenticBytes = datagramBytes
      else Atomics.add(this.#memory, words.refused, 1)
      if (!isWhole) return
      at += datagramBytes
    }
  }

  #returnToLink(datagram: Buffer): void {
    const { fd, source } = this.#receiver
    const { address, port } = readSocketAddress(source)
    this.#told({ fd, datagram: new Uint8Array(datagram), address: formatAddress(address), port })
  }

  #take(at: number, size: number): boolean {
    const { buffer } = this.#receiver
    const peer = this.#peers.get(buffer.readUInt32BE(at + 4))
    const opened = peer?.decryptor.decrypt(buffer, at, size)
    if (peer === undefined || opened === undefined) return false
    const { plain, counter } = opened
    // On a link's socket, the link follows a peer that moves, and measures the MTU.
    if (this.#noted !== peer && this.#receiver.fd === this.#udp) this.#noteSource(peer)
    else if (this.#noted !== peer && size > safeDatagramBytes) this.#answer(peer, peer.receipts.due(size, nowMs()))
    this.#noted = peer
    if (plain[0] === kinds.ping || plain[0] === kinds.pong) return this.#takeProbe(peer, plain)
    this.#wire.received(peer.peer.isNeighbour, this.#receiver.source, size)
    if (plain[0] === kinds.heartbeat) return this.#heartbeats.take(peer.peer.name, plain)
    // A peer may only send from its own address ranges.
    if (this.#table.ofSource(plain, segmentOverheadBytes) !== peer || !peer.reassembler.push(plain, counter))
      return false
    if (!this.#isProbe(plain, segmentOverheadBytes)) this.#noteUse(peer)
    if (!peer.isWaiting) {
      peer.isWaiting = true
      this.#waiting.push(peer)
    }
    return true
  }

  #noteUse(peer: ReceivingPeer): void {
    noteTraffic(this.#memory, peer.peer.slot, trafficBits.receivedByTunnel)
    if (peer.reportsUse) this.#told({ name: peer.peer.name, event: 'used' })
    peer.reportsUse = false
  }

  #takeProbe(peer: ReceivingPeer, plain: Buffer): boolean {
    if (plain.length < pingBytes) return false
    const { source } = this.#receiver
    // A ping to an overlay address is counted by the transport that carries it.
    const isCounted = plain[pingOffsets.index] !== innerIndex
    if (isCounted) this.#wire.received(peer.peer.isNeighbour, source, plain.length + encryptionOverheadBytes)
    if (plain[0] === kinds.ping) this.#answer(peer, pongTo(plain, source), isCounted)
    else if (!recordReceipt(this.#memory, peer.peer.slot, plain)) recordPong(this.#memory, peer.peer, plain)
    return true
  }

  /** A reply goes to the datagram's source, which is the endpoint that a ping tests. */
  #answer(peer: ReceivingPeer, plain: Uint8Array | undefined, isCounted = true): void {
    this.#answerTo.fd = this.#receiver.fd
    if (plain !== undefined) this.#send(peer, plain, this.#answerTo, isCounted)
  }

  #send({ peer, encryptor }: ReceivingPeer, plain: Uint8Array, to: Target, isCounted: boolean): void {
    encryptor.advance(epochOf(this.#memory, peer.slot))
    const size = encryptor.encrypt(plain, this.#sender.buffer)
    this.#sender.send(0, size, size, to)
    if (isCounted) this.#wire.sent(peer.isNeighbour, to.bytes, size)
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
    const isKnown = peer.targets.some(
      (to) => to?.fd === undefined && to?.bytes.compare(source, 0, bytes, 0, bytes) === 0,
    )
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
