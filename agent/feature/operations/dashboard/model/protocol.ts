/**
 * The protocol between the dashboard and its node. Both come from one executable, so it need not be compatible across
 * releases. Only signing in with a certificate must be, because `skein dashboard` on a laptop does that for the browser.
 */

/** The key of the session's secret in the browser's local storage. */
export const sessionStorageKey = 'session'
/** The session's secret goes in this header, never in a cookie: browsers send those to every port of a host. */
export const sessionHeader = 'x-skein-session'
/**
 * The WebSocket subprotocol. A browser cannot set WebSocket headers, so the secret is offered as a second subprotocol.
 */
export const streamsProtocol = 'skein-page'
/** The WebSocket's close code when its session is over. */
export const sessionEnded = 4401
/** Watches, logs and terminals of one browser tab. */
export const maxStreams = 100

export type SignIn = { link: string } | { token: string } | CertificateProof

export interface CertificateProof {
  /** PEM. */
  certificate: string
  challenge: string
  /** The signature of `provenText`, in base64. */
  signature: string
}

/** Includes the origin, so that a signature made for another site cannot be used here. */
export const provenText = (origin: string, challenge: string): string => `skein page sign-in\n${origin}\n${challenge}`

export interface SessionInfo {
  user: string
  /** A namespace in which the user has a role. */
  namespace?: string
  cluster: string
  node: string
}

/** A permission, as in the `resourceAttributes` of an access review. */
export interface Access {
  verb: string
  group?: string
  resource: string
  subresource?: string
  namespace?: string
  name?: string
}

export type StreamRequest =
  { kind: 'read'; path: string; accept?: string } | { kind: 'terminal'; path: string } | { kind: 'mesh' }

/** The next `input` of a terminal is sent when the one before was `taken`; its output waits until enough was `shown`. */
export type BrowserMessage = { id: number } & (
  | StreamRequest
  | { kind: 'input'; text: string }
  | { kind: 'resize'; columns: number; rows: number }
  | { kind: 'shown'; sizeBytes: number }
  | { kind: 'close' }
)

/** As text. A binary message is a stream's id (32 bits, big-endian) and then its bytes. */
export type NodeMessage =
  | { kind: 'beat'; nowMs: number }
  | { kind: 'opened' | 'taken'; id: number }
  | { kind: 'ended'; id: number; refusal?: { code: number; message: string } }

export interface ForwardTarget {
  namespace: string
  pod: string
  port: number
}

export interface ForwardLink extends ForwardTarget {
  /** The forward's port on the dashboard's host. */
  ownPort: number
  /** The secret path that admits a browser. */
  path: string
}

export interface MeshNode {
  name: string
  role: 'leader' | 'voter' | 'learner'
  answers: boolean
  /** Absent if the node has not reported, because it is down or starting. */
  version?: string
  traffic?: TrafficSummary
}

/** A node's traffic outside its local network, in megabytes of both directions. Days are in UTC. */
export interface TrafficSummary {
  today: Record<'control' | 'pods' | 'images' | 'backups' | 'other', number>
  yesterday?: number
  last31Days: number
  budget?: number
}

/** A health warning. */
export interface MeshWarning {
  /** Unique in the view. */
  key: string
  text: string
  /** The nodes that report it; none for a silent node. */
  nodes: string[]
  severity: 'critical' | 'warning'
  acknowledged: boolean
  code: string
  subject: string
  remedy: string
}

export interface MeshLink {
  from: string
  to: string
  way: 'direct' | 'punched' | 'relayed' | 'websocket' | 'down'
  roundTripMs?: number
  /** Share of probes without an answer in the last minute. */
  loss?: number
  /** The other end's address, the relay, or why the link is down. */
  detail?: string
}

/** A line of the stream `mesh`. */
export interface MeshView {
  nodes: MeshNode[]
  /** Without idle links, which have no connection until one is needed. */
  links: MeshLink[]
  idleLinks?: number
  warnings: MeshWarning[]
}
