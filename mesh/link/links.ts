import type { DatagramPath } from './datagram-path.ts'

/** A node's ed25519 public key in lower-case hex (64 characters): who it is, wherever it is. */
export type PeerKey = string

/** A full peer holds the cluster's keys and state. An edge node holds neither, and is trusted only with its own work. */
export type Role = 'peer' | 'edge'

/** The default of every protocol and tunnel purpose. */
export const peersOnly: readonly Role[] = ['peer']
export const anyRole: readonly Role[] = ['peer', 'edge']

/** Control messages (Raft, keep-alive) never wait behind more than 64 KiB of bulk. */
export type Priority = 'control' | 'bulk'

/** One protocol's conversation with one peer, for as long as a session with it lasts. */
export interface Channel {
  readonly peer: PeerKey
  /**
   * Sends one whole message (at most `maxMessageBytes`), in order and once; the bytes are the channel's from here on. False
   * when more than the high-water mark waits: go on after `drained`. Never blocks; after `closed` it does nothing.
   */
  send(message: Uint8Array): boolean
  /** Bytes that were sent here and are not yet on their way. */
  readonly queuedBytes: number
}

/** What a protocol does with a channel. A throw is logged with the protocol's name and ends the session with that peer. */
export interface ChannelHandlers {
  received(message: Uint8Array): void
  drained?(): void
  /**
   * The session is over: the peer restarted, was removed or was not reached for too long, and messages in flight may be
   * lost. With `isIdle`, both ends agreed to close the link. Every message was delivered then, except those that were sent
   * during the round trip of that agreement; the peer has not seen them, so they can safely be sent again.
   */
  closed?(isIdle?: boolean): void
}

/** Registered alike on every node; a message for a protocol that the peer does not know is dropped there, and said once. */
export interface Protocol {
  /** Such as `raft`, `tunnel`, `network`. */
  name: string
  priority: Priority
  /** The roles of the nodes that it is spoken with; by default `peersOnly`. Messages of other nodes are dropped. */
  roles?: readonly Role[]
  /** Called on both ends at the begin of each session. */
  opened(channel: Channel): ChannelHandlers
}

export const maxMessageBytes = 4 * 1024 * 1024

/** Where a peer may be reached, beside what discovery finds by its key. */
export interface PeerAddresses {
  /** `host:port` of its UDP socket; IPv6 in brackets. */
  udp: string[]
  /** `ws://` and `wss://` URLs. */
  webSocket: string[]
  /** `host:port` that its router forwards to its direct socket. */
  mapped?: string
}

/** The kinds of path that can carry a link, from best to worst. */
export type PathKind = 'udp' | 'websocket' | 'relayed'

/** For `skein status`, metrics and tests. */
export interface LinkStatus {
  peer: PeerKey
  state: 'connected' | 'connecting'
  /**
   * True if there is no connection because nobody needs one. `state` is then `connected` unless the peer is absent or the
   * last attempt to reach it failed. It stays true while the first dial on demand runs. `way`, `rttMs` and `isLocal` are
   * those of the last connection, if there was one.
   */
  isIdle?: boolean
  /** An idle link could recently not be opened as the leg of a circuit. The peer may still be reachable through a relay. */
  hasLegFailed?: boolean
  /** True if the connection stays on a local network, where traffic is not metered. */
  isLocal?: boolean
  way?: PathKind
  /** Remote `host:port`, or the URL that was dialled. */
  via?: string
  /** The peer's address as this node sees it; undefined behind a relay. */
  host?: string
  rttMs?: number
  sentBytes: number
  receivedBytes: number
  /** Of this session: sent once more on another way. */
  resentBytes?: number
  /** Packets that the present connection lost and sent again; unknown where the kernel does that. */
  lostPackets?: number
  /** Times the way was changed or lost since the session began. */
  wayChanges: number
  /** Of the last five minutes, over all sessions. */
  recentWayChanges?: number
  /** When the state began to be this one: clock time. */
  sinceMs?: number
  /** Why there is no way, where there is none. */
  lastError?: string
}

/** Which links stay open. Links to all other peers open on demand. */
export interface LinkPlan {
  /** This node keeps these links open and redials them. The other end keeps them open too, but does not redial. */
  standing: ReadonlySet<PeerKey>
  /** Peers that are known to be down. An idle link to one of them is reported as `connecting`. */
  absent: ReadonlySet<PeerKey>
  /** Peers that many others are linked to. A dial on demand may open a link to one of them and relay through it. */
  relays: readonly PeerKey[]
}

/**
 * This node's links: one resumable session with each known peer, dialled over every transport and kept on the best
 * path. A session outlives its connections. When the peer restarts, a new session begins (`closed`, then `opened`
 * again).
 */
export interface Links {
  readonly self: PeerKey
  /** Before any peer is known. */
  serve(protocol: Protocol): void
  readonly protocols: readonly Protocol[]
  /**
   * Who may be linked, and where they may be found: from now on these are dialled, unknown ones are refused before any byte
   * of theirs is acted on, and the links of those no longer named are cut. `edges` are those among them that are edge nodes.
   */
  setPeers(peers: ReadonlyMap<PeerKey, PeerAddresses>, edges?: ReadonlySet<PeerKey>): void
  /** Undefined for a node that may not be linked. */
  roleOf(peer: PeerKey): Role | undefined
  /** Without a plan, which is the initial state, every link to a full peer is standing. May be called before `setPeers`. */
  setPlan(plan: LinkPlan | undefined): void
  /**
   * Opens the link to this peer if it is idle, and keeps it open until the returned function is called and for two more
   * minutes. Either end's hold keeps a link open.
   */
  hold(peer: PeerKey): () => void
  /** The host's network is not what it was: discovery and dials at once, without waiting for back-off. */
  networkChanged(): void
  /** The links to nodes with these roles; by default `peersOnly`. */
  status(roles?: readonly Role[]): LinkStatus[]
  /** The link's path, if it is direct UDP. The object is the same until `onChange` reports another path. */
  pathOf(peer: PeerKey): DatagramPath | undefined
  /** Calls at each connect, change of way and loss, until the returned function is called. A flood of changes is reported every 50 ms. */
  onChange(changed: () => void): () => void
  close(): Promise<void>
}

/** Carries the notices by which removed nodes learn of their removal. A notice is one line of text, which only its addressee verifies. */
export interface RemovalNotices {
  /** Whether there is a notice for this key. Cheap. */
  has(peer: PeerKey): boolean
  /** Returns the notice to send to a node that has appeared, if there is one. `isLocal`: it was heard on the local network. */
  met(peer: PeerKey, address: string | undefined, isLocal: boolean): string | undefined
  received(notice: string): void
}
