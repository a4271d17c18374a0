import { createPublicKey, diffieHellman, generateKeyPairSync, hkdfSync, type KeyObject } from 'node:crypto'
import type { DatagramPath } from '../../../mesh/link/datagram-path.ts'
import type { Channel, LinkStatus, Links, PeerKey } from '../../../mesh/link/links.ts'
import { anyRole } from '../../../mesh/link/links.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { PodReports } from '../cluster-state/pod-reports.ts'
import type { SessionSecret } from '../tunnel/encryption.ts'
import { decodeMessage, encodeMessage, type NetworkMessage } from './network-message.ts'
import { WaitingPackets } from './waiting-packets.ts'

/** Pod packets are dropped while a channel has more than this queued, as by a network device with a full queue. */
const maxQueuedBytes = 1024 * 1024

/** What is known of the link to one member. */
export interface PeerLink {
  status: LinkStatus
  /** Identifies the open session. Undefined if there is none. */
  sessionId: number | undefined
  /** There is a session, and a connection under it. */
  isLinked: boolean
  /** The link's direct UDP path, once the peer's tunnel has announced itself. */
  path?: DatagramPath
  /** The peer's last message and the secret of its session. They outlast the session, as the tunnel's paths may. */
  heard: { keys: SessionSecret; message: NetworkMessage; sessionId: number } | undefined
}

export interface NetworkLinkEvents {
  /** This member's session has begun or ended, or it has sent a message. Without a name: any link may have changed. */
  changed(name?: string): void
  /** A packet, with its offloads, of a peer's pod. */
  packet(name: string, packet: Uint8Array): void
}

/** This node's end of the tunnel, which is the same for all peers. */
export type LocalTunnelEnd = Pick<NetworkMessage, 'endpoints' | 'nextHops'>

/** The part of this node's message that differs from peer to peer. */
export type Announcement = Pick<NetworkMessage, 'offered' | 'wakes' | 'heartbeatMs'>

interface Session {
  id: number
  channel: Channel
  /** Generated on first use, since most sessions never carry the pod network. The public key is in base64url. */
  keyPair?: { privateKey: KeyObject; publicKey: string }
  said: string
}

/**
 * Exchanges the pod network's control messages with other nodes, and carries its packets when no other transport works.
 * It sends nothing to a peer for which there is no announcement.
 */
export class NetworkLinks {
  readonly podReports: PodReports
  readonly #links: Links
  readonly #nameOf: (peer: PeerKey) => string | undefined
  readonly #log: Logger
  readonly #sessions = new Map<PeerKey, Session>()
  readonly #packets = new Map<PeerKey, Channel>()
  readonly #waiting = new WaitingPackets<PeerKey>()
  readonly #heard = new Map<PeerKey, PeerLink['heard']>()
  readonly #announcements = new Map<PeerKey, Announcement>()
  #members = new Map<string, LinkStatus>()
  #own: LocalTunnelEnd = { endpoints: [] }
  #probeTarget: string | undefined
  #events: NetworkLinkEvents | undefined
  #unfollow: (() => void) | undefined
  #sessionCount = 0

  constructor(links: Links, nameOf: (peer: PeerKey) => string | undefined, log: Logger) {
    this.#links = links
    this.#nameOf = nameOf
    this.#log = log
    links.serve({ name: 'network', priority: 'control', roles: anyRole, opened: (channel) => this.#opened(channel) })
    links.serve({
      name: 'network-packets',
      priority: 'bulk',
      roles: anyRole,
      opened: (channel) => this.#openedPackets(channel),
    })
    this.podReports = new PodReports(links, nameOf)
  }

  /** Starts delivering events. Messages that arrived earlier are available from `linkOf`. */
  attach(events: NetworkLinkEvents): void {
    this.#events = events
    this.#unfollow = this.#links.onChange(() => events.changed())
  }

  detach(): void {
    this.#events = undefined
    this.#unfollow?.()
  }

  /** Reads the state of all links, which `linkOf` then returns. Returns the peer key of each other member by name. */
  refresh(): Map<string, PeerKey> {
    const statuses = this.#links.status(anyRole)
    const keys = new Set(statuses.map(({ peer }) => peer))
    for (const key of this.#heard.keys()) if (!keys.has(key)) this.#heard.delete(key)
    this.#members = new Map()
    for (const status of statuses) {
      const name = this.#nameOf(status.peer)
      if (name !== undefined) this.#members.set(name, status)
    }
    return new Map([...this.#members].map(([name, { peer }]) => [name, peer]))
  }

  /** The member must be one that the last `refresh` returned. */
  linkOf(name: string): PeerLink {
    const status = this.#members.get(name)!
    const { peer, state } = status
    const isLinked = this.#packets.has(peer) && state === 'connected'
    const heard = this.#heard.get(peer)
    const path = heard && this.#links.pathOf(peer)
    return { status, sessionId: this.#sessions.get(peer)?.id, isLinked, path, heard }
  }

  /** Opens the link and keeps it open until the returned function is called, which also ends the peer's queue. */
  hold(peer: PeerKey): () => void {
    const release = this.#links.hold(peer)
    return () => {
      this.#waiting.take(peer, performance.now())
      release()
    }
  }

  setOwnEnd(own: LocalTunnelEnd): void {
    this.#own = own
    for (const peer of this.#announcements.keys()) this.#say(peer)
  }

  /** Sets the address that answers the other nodes' health probes, or none. */
  setProbeTarget(address: string | undefined): void {
    if (address === this.#probeTarget) return
    this.#probeTarget = address
    for (const peer of this.#announcements.keys()) this.#say(peer)
  }

  /** Keeps the peer informed of this announcement and of this node's end. Undefined stops all messages to it. */
  announce(peer: PeerKey, announcement: Announcement | undefined): void {
    if (announcement === undefined) this.#announcements.delete(peer)
    else this.#announcements.set(peer, announcement)
    this.#say(peer)
  }

  /** Sends a packet over the link. If `mayWait` is set and there is no session, the packet is queued until there is. */
  sendPacket(peer: PeerKey, packet: Uint8Array, mayWait: boolean): void {
    const channel = this.#packets.get(peer)
    if (channel === undefined && mayWait) this.#waiting.add(peer, packet, performance.now())
    else if (channel !== undefined && channel.queuedBytes <= maxQueuedBytes) channel.send(packet)
  }

  #opened(channel: Channel) {
    const { peer } = channel
    const session: Session = { id: ++this.#sessionCount, channel, said: '' }
    this.#sessions.set(peer, session)
    this.#events?.changed()
    return {
      received: (bytes: Uint8Array) => this.#received(peer, session, bytes),
      closed: () => {
        if (this.#sessions.get(peer) === session) this.#sessions.delete(peer)
        this.#events?.changed()
      },
    }
  }

  #openedPackets(channel: Channel) {
    const { peer } = channel
    this.#packets.set(peer, channel)
    for (const packet of this.#waiting.take(peer, performance.now())) channel.send(packet)
    return {
      received: (packet: Uint8Array) => {
        const name = this.#nameOf(peer)
        if (name !== undefined) this.#events?.packet(name, packet)
      },
      closed: () => {
        if (this.#packets.get(peer) === channel) this.#packets.delete(peer)
      },
    }
  }

  #received(peer: PeerKey, session: Session, bytes: Uint8Array): void {
    const message = decodeMessage(bytes)
    if (message === undefined) {
      this.#log.warn('a node sent a malformed message about its pod network', { peer })
      return
    }
    const last = this.#heard.get(peer)
    try {
      const keys =
        last?.message.key === message.key
          ? last.keys
          : { secret: sharedSecret(session, message.key), isInitiator: this.#links.self < peer }
      this.#heard.set(peer, { keys, message, sessionId: session.id })
    } catch (error) {
      this.#log.warn('a node sent an invalid key for the pod network', { peer, error: (error as Error).message })
    }
    this.#events?.changed(this.#nameOf(peer))
  }

  /** Sends this node's state, unless the peer already has it. */
  #say(peer: PeerKey): void {
    const [session, announcement] = [this.#sessions.get(peer), this.#announcements.get(peer)]
    if (session === undefined || announcement === undefined) return
    const key = keyPairOf(session).publicKey
    const message = encodeMessage({ key, ...this.#own, ...announcement, probeTarget: this.#probeTarget })
    const text = message.toString()
    if (text === session.said) return
    session.said = text
    session.channel.send(message)
  }
}

function keyPairOf(session: Session): { privateKey: KeyObject; publicKey: string } {
  if (session.keyPair === undefined) {
    const { privateKey, publicKey } = generateKeyPairSync('x25519')
    session.keyPair = { privateKey, publicKey: publicKey.export({ format: 'jwk' }).x! }
  }
  return session.keyPair
}

/** The same on both sides, and new for each session. Throws if `remoteKey` is not a valid public key. */
function sharedSecret(session: Session, remoteKey: string): Uint8Array {
  const { privateKey, publicKey } = keyPairOf(session)
  const remote = createPublicKey({ key: { kty: 'OKP', crv: 'X25519', x: remoteKey }, format: 'jwk' })
  const shared = diffieHellman({ privateKey, publicKey: remote })
  const salt = [publicKey, remoteKey].sort().join(' ')
  return new Uint8Array(hkdfSync('sha256', shared, salt, 'skein pod network 1', 32))
}
