/** What the page and its node say to each other. Both come from one executable, so no other release has to read it. */

/** The session's secret goes in this header, never in a cookie: browsers send those to every port of a host. */
export const sessionHeader = 'x-skein-session'
/** Of the WebSocket, which can have no headers: the secret is offered as a second protocol. */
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
  /** Of `provenText`, in base64. */
  signature: string
}

/** With the origin in it, a signature that was made for another site is worth nothing here. */
export const provenText = (origin: string, challenge: string): string => `skein page sign-in\n${origin}\n${challenge}`

export interface SessionInfo {
  user: string
  cluster: string
  node: string
}

export type StreamRequest =
  | { kind: 'read'; path: string; accept?: string }
  | { kind: 'terminal'; path: string }
  | { kind: 'mesh' }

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
  /** On the page's host. */
  ownPort: number
  /** Lets a browser in. */
  path: string
}

export interface MeshNode {
  name: string
  role: 'leader' | 'voter' | 'learner'
  answers: boolean
  /** Absent for a node that has not told of itself: it is away, or of an earlier release. */
  version?: string
}

/** A health warning. One from a node of an older release has no code, subject or remedy. */
export interface MeshWarning {
  /** Unique in the view. */
  key: string
  text: string
  /** The nodes that report it; none for a silent node. */
  nodes: string[]
  severity: 'critical' | 'warning'
  acknowledged: boolean
  code?: string
  subject?: string
  remedy?: string
}

export interface MeshLink {
  from: string
  to: string
  way: 'direct' | 'punched' | 'relayed' | 'websocket' | 'down'
  roundTripMs?: number
  /** Share of probes without an answer in the last minute. */
  loss?: number
  /** The other end's address, the relay, or why there is no way. */
  detail?: string
}

/** A line of the stream `mesh`. */
export interface MeshView {
  nodes: MeshNode[]
  links: MeshLink[]
  warnings: MeshWarning[]
}
