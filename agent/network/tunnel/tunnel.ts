import { createHash } from 'node:crypto'
import type { DatagramPath } from '../../../mesh/link/datagram-path.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { startThread } from '../../../mesh/thread/thread.ts'
import { UdpSender } from '../../../mesh/udx/udp-sender.ts'
import { addressOf, parseCidr } from '../address/address.ts'
import { tunnelName } from '../netlink/device-names.ts'
import { RouteNetlink } from '../netlink/route.ts'
import { innerIndex } from './candidates.ts'
import {
  closeDevice,
  openEpoll,
  openSignal,
  openTun,
  openUdp,
  raiseSignal,
  type UdpSocket,
  watchForInput,
  writeDevice,
} from './device.ts'
import type { SessionSecret } from './encryption.ts'
import { maxTunnelMtu } from './packet-sizes.ts'
import { PeerProber } from './peer-prober.ts'
import { PeerTable } from './peer-table.ts'
import { probeFilter } from './probe-packets.ts'
import { maxPacketBytes, offloadHeaderBytes } from './segment.ts'
import {
  type Endpoint,
  type LinkPacket,
  lanes,
  maxPeers,
  memoryBytes,
  noteTraffic,
  type PeerEvent,
  type PeerMoved,
  peerOffset,
  type StrayDatagram,
  type ThreadPeers,
  type ThreadStart,
  type TunnelPeer,
  trafficBits,
  words,
} from './shared.ts'
import { SharedSockets } from './shared-sockets.ts'
import { targetOf } from './target.ts'
import { readTraffic, type TunnelTraffic, WireBytes } from './wire-bytes.ts'

export interface TunnelOptions {
  instance: string
  /** The node's own address: what packets that leave by the tunnel get where they are masqueraded. */
  nodeAddress: string
  /** The UDP port; 0 for any. */
  port: number
  /** Takes a packet, with its offloads, for a peer that is reached by the link. `isProbe` is false for a pod's packet. */
  toLink?: (name: string, packet: Uint8Array, isProbe: boolean) => void
  onEvent?: (event: PeerEvent) => void
  log: Logger
}

/** Another node's end of the tunnel. The flags are those of `TunnelPeer`, and false by default. */
export interface TunnelEndpoint
  extends Partial<Pick<TunnelPeer, 'isByLink' | 'isActive' | 'isNeighbour' | 'isNarrow'>> {
  /** The node's name. */
  name: string
  keys: SessionSecret | undefined
  /** Its addresses and its pods', as text. */
  cidrs: string[]
  /** The link's path, if the peer's tunnel listens there too. It is preferred. */
  linkPath?: DatagramPath
  /** Where the peer's own tunnel port may be reached, best first. */
  endpoints: Endpoint[]
  /** The peer's tunnel port at its overlay address. Pings to it use the same transport as pod packets. */
  inner?: Endpoint
  /** The link can carry large packets until the path MTU is known. */
  isLinked?: boolean
  /** Set if the peer wants heartbeats. They go to `inner`, or else to the path that the tunnel uses. */
  heartbeat?: { intervalMs: number; isInner: boolean }
}

interface Entry {
  endpoint: TunnelEndpoint
  prober: PeerProber
  /** What the threads were last told. */
  told?: TunnelPeer
}

const rekeyMs = 60 * 60 * 1000
/** Further stray datagrams are dropped until the receiving thread has taken these. */
const maxStrays = 256

/**
 * Carries packets to other nodes in encrypted UDP datagrams, on the path of the link to each. Its own port serves private
 * networks. It consists of a TUN device with segmentation offload and two threads between the device
 * and the sockets. Apart from heartbeats, it sends nothing of its own accord: the caller runs each peer's `prober`.
 */
export class Tunnel {
  /** The device's index, for routes. */
  readonly link: number
  /** The UDP port. */
  readonly port: number
  readonly #options: TunnelOptions
  readonly #tun: number
  readonly #udp: UdpSocket
  readonly #epoll = openEpoll()
  readonly #shared: SharedSockets
  readonly #pingSender: UdpSender
  readonly #memory = new Int32Array(new SharedArrayBuffer(memoryBytes))
  readonly #wire = new WireBytes(this.#memory.buffer, lanes.main)
  readonly #isProbe: ReturnType<typeof probeFilter>
  readonly #threads: { role: ThreadStart['role']; thread: Worker; signal: number; stopped: Promise<void> }[]
  readonly #peers = new Map<string, Entry>()
  readonly #rekeyTimer: ReturnType<typeof setInterval>
  /** Fingerprints of secrets no longer in use: one for every session that ended. */
  readonly #retired = new Set<string>()
  #table: PeerTable<string> | undefined
  #isChanged = false

  constructor(options: TunnelOptions) {
    const { instance, nodeAddress, port, log } = options
    this.#options = options
    this.#tun = openTun(tunnelName(instance))
    this.#udp = openUdp(port)
    this.port = this.#udp.port
    this.#pingSender = new UdpSender(this.#udp.fd)
    watchForInput(this.#epoll, this.#udp.fd)
    this.#shared = new SharedSockets({
      epoll: this.#epoll,
      placeholder: this.#udp.fd,
      stray: (stray) => {
        if (Atomics.load(this.#memory, words.strays) >= maxStrays) return
        Atomics.add(this.#memory, words.strays, 1)
        this.#post(stray, 'receive')
      },
      failed: ({ message }) => log.warn("the tunnel cannot use a link's socket", { error: message }),
    })
    this.link = setUpDevice(instance, nodeAddress)
    const own = { address: nodeAddress, port: this.port }
    this.#isProbe = probeFilter(own)
    const { fd: udp, isForBoth } = this.#udp
    this.#threads = (['send', 'receive'] as const).map((role) => {
      const thread = startThread('agent/network/tunnel/tunnel.worker.ts')
      const signal = openSignal()
      thread.postMessage({
        role,
        tun: this.#tun,
        udp,
        epoll: this.#epoll,
        signal,
        own,
        isForBoth,
        memory: this.#memory.buffer,
      })
      return { role, thread, signal, stopped: this.#listen(thread, role) }
    })
    this.#rekeyTimer = setInterval(() => this.rekey(), rekeyMs)
  }

  /**
   * Adds or updates a peer; takes effect with the next `commit`. A secret that was replaced or removed may not come
   * back, since its counters are forgotten. Throws then, and also if there are too many peers.
   */
  setPeer(endpoint: TunnelEndpoint): PeerProber {
    const { name, keys, endpoints, inner, cidrs, linkPath } = endpoint
    const known = this.#peers.get(name)
    if (!Bun.deepEquals(keys, known?.endpoint.keys)) {
      if (keys !== undefined && this.#retired.has(fingerprint(keys)))
        throw new Error(`the secret shared with ${name} was used before: agree on a new one`)
      this.#retire(known)
    }
    if (!Bun.deepEquals(cidrs, known?.endpoint.cidrs)) this.#table = undefined
    const entry = { endpoint, prober: known?.prober ?? this.#newProber(name), told: known?.told }
    this.#peers.set(name, entry)
    const fd = linkPath && this.#shared.descriptorOf(linkPath.socket)
    const shared = linkPath && fd !== undefined ? [{ address: linkPath.host, port: linkPath.port, fd }] : []
    entry.prober.configure(keys, [...shared, ...endpoints], inner, linkPath)
    this.#describe(entry)
    return entry.prober
  }

  removePeer(name: string): void {
    this.#retire(this.#peers.get(name))
    this.#isChanged = this.#peers.delete(name) || this.#isChanged
    this.#table = undefined
  }

  /** Sends the peers to the threads, if anything has changed. */
  commit(): void {
    if (!this.#isChanged) return
    this.#isChanged = false
    this.#post({ peers: [...this.#peers.values()].map(({ told }) => told!) })
  }

  /** Delivers a packet that came by the link, unless its source address is not that peer's. */
  takeFromLink(name: string, packet: Uint8Array): void {
    const isOfPeer = packet.length <= maxPacketBytes && this.#owners.ofSource(packet, offloadHeaderBytes) === name
    const isTaken = isOfPeer && writeDevice(this.#tun, packet) >= 0
    Atomics.add(this.#memory, isTaken ? words.receivedPackets : words.refused, 1)
    if (!isTaken || this.#isProbe(packet, offloadHeaderBytes)) return
    noteTraffic(this.#memory, this.#peers.get(name)!.prober.slot, trafficBits.receivedByLink)
    this.#options.onEvent?.({ name, event: 'used' })
  }

  /** Advances to the next key for each peer that has been heard since the last call. */
  rekey(): void {
    for (const { prober } of this.#peers.values()) prober.rekey()
  }

  counters() {
    const value = (word: number) => Atomics.load(this.#memory, word)
    return {
      sentPackets: value(words.sentPackets),
      sentDrops: value(words.sentDrops),
      receivedPackets: value(words.receivedPackets),
      refused: value(words.refused),
      tooLarge: value(words.tooLarge),
    }
  }

  traffic(): TunnelTraffic {
    return readTraffic(this.#memory.buffer)
  }

  /** Stops the threads and removes the device with its routes. */
  async stop(): Promise<void> {
    clearInterval(this.#rekeyTimer)
    Atomics.store(this.#memory, words.stop, 1)
    for (const { signal } of this.#threads) raiseSignal(signal)
    await Promise.all(this.#threads.map(({ stopped }) => stopped))
    for (const { thread } of this.#threads) thread.terminate()
    this.#shared.close()
    for (const fd of [this.#tun, this.#udp.fd, this.#epoll, ...this.#threads.map(({ signal }) => signal)])
      closeDevice(fd)
  }

  get #owners(): PeerTable<string> {
    this.#table ??= new PeerTable([...this.#peers].map(([name, { endpoint }]) => [name, endpoint.cidrs.map(parseCidr)]))
    return this.#table
  }

  #post(message: ThreadPeers | StrayDatagram, only?: ThreadStart['role']): void {
    if (Atomics.load(this.#memory, words.stop) !== 0) return
    for (const { role, thread, signal } of this.#threads) {
      if (only !== undefined && role !== only) continue
      Atomics.add(this.#memory, words.posted[role], 1)
      thread.postMessage(message)
      raiseSignal(signal)
    }
  }

  #listen(thread: Worker, role: string): Promise<void> {
    return new Promise((resolve) => {
      thread.onmessage = ({ data }: MessageEvent<PeerMoved | PeerEvent | StrayDatagram | LinkPacket | 'stopped'>) => {
        if (data === 'stopped') resolve()
        else if ('packet' in data) this.#handOver(data)
        else if ('datagram' in data) this.#shared.returnToLink(data)
        else if ('event' in data) this.#options.onEvent?.(data)
        else this.#found(data)
      }
      thread.onerror = (event) => {
        this.#options.log.error(`the tunnel's ${role} thread failed`, { error: event.message })
        resolve()
      }
    })
  }

  #handOver({ name, packet }: LinkPacket): void {
    Atomics.sub(this.#memory, words.linkBytes, packet.length)
    this.#options.toLink?.(name, packet, this.#isProbe(packet, offloadHeaderBytes))
  }

  #found({ name, address, port }: PeerMoved): void {
    const entry = this.#peers.get(name)
    // Traffic from an overlay address arrived over another transport.
    if (this.#owners.ofAddress(addressOf(address)) !== undefined || !entry?.prober.found({ address, port })) return
    this.#options.log.debug('a peer sends from an endpoint that it did not announce', { node: name, address, port })
    this.#describe(entry)
    this.commit()
  }

  #describe(entry: Entry): void {
    const { name, keys, cidrs, heartbeat, isByLink = false, isActive = false, isNeighbour = false } = entry.endpoint
    const { isLinked = false, isNarrow } = entry.endpoint
    const { slot, isSizeKnown } = entry.prober
    const { list: candidates, current } = entry.prober.candidates
    const index = heartbeat?.isInner ? innerIndex : current
    const flags = { isByLink, isActive, isNeighbour, isNarrow, isLargeByLink: isLinked && !isSizeKnown }
    const beat = heartbeat && index !== undefined ? { intervalMs: heartbeat.intervalMs, index } : undefined
    const told = { name, keys, cidrs, candidates, current, slot, heartbeat: beat, ...flags }
    this.#isChanged ||= !Bun.deepEquals(told, entry.told)
    entry.told = told
  }

  #retire(entry: Entry | undefined): void {
    if (entry?.endpoint.keys !== undefined) this.#retired.add(fingerprint(entry.endpoint.keys))
  }

  #newProber(name: string): PeerProber {
    const taken = new Set([...this.#peers.values()].map(({ prober }) => prober.slot))
    let slot = 0
    while (taken.has(slot)) slot++
    if (slot >= maxPeers) throw new Error(`the tunnel cannot have more than ${maxPeers} peers`)
    this.#memory.fill(0, peerOffset(slot), peerOffset(slot + 1))
    return new PeerProber(this.#memory, slot, (encryptor, plain, to, isInner) => {
      const target = targetOf(to, this.#udp.isForBoth)
      const size = encryptor.encrypt(plain, this.#pingSender.buffer)
      // A ping to an overlay address is counted by the transport that carries it.
      if (this.#pingSender.send(0, size, size, target) < 0 || isInner) return
      this.#wire.sent(this.#peers.get(name)?.endpoint.isNeighbour ?? false, target.bytes, size)
    })
  }
}

/** Configures the TUN device and returns its index. */
function setUpDevice(instance: string, nodeAddress: string): number {
  const netlink = new RouteNetlink()
  const { index } = netlink.links().find(({ name }) => name === tunnelName(instance))!
  const own = addressOf(nodeAddress)
  netlink.addAddress({ link: index, address: own, prefixLength: own.length * 8 })
  netlink.setMtu(index, maxTunnelMtu)
  netlink.setUp(index)
  netlink.close()
  return index
}

const fingerprint = ({ secret }: SessionSecret): string =>
  createHash('sha256').update(secret).digest('base64').slice(0, 22)
