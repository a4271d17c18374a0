import { LinkViolation } from './violation.ts'

/** Of hello and frames. A peer with another one cannot be talked to. */
export const linkFormat = 1

const maxProtocols = 256
const maxNameLength = 64

/** One end's part of a session id: its process, and that process's session counter for this peer. */
export interface SessionEndId {
  process: string
  session: number
}

/** The first frame that both ends send on each connection. Fields may only be added. */
export interface Hello {
  format: number
  /** This end's half. */
  self: SessionEndId
  /** The other end's, as far as this end knows: the session that it means to go on with. */
  peer?: SessionEndId
  /** Of each lane: the next sequence number expected in that session. */
  received: number[]
  /** Names, by the index that data frames of this end use. */
  protocols: string[]
  /** Part of the frozen format: a peer that has been off for several releases sends compact frames only if it sees this. */
  isQuiet: true
  /** This end sees that the connection is direct and leaves its local network. */
  isRemote?: boolean
}

export function encodeHello(hello: Hello): string {
  return JSON.stringify(hello)
}

/** Throws LinkViolation. */
export function parseHello(text: string): Hello {
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch {
    throw new LinkViolation('a hello that is not JSON')
  }
  const hello = value as Partial<Hello> | null
  if (typeof hello !== 'object' || hello === null) throw new LinkViolation('a hello that is not an object')
  if (hello.format !== linkFormat) {
    throw new LinkViolation(
      `format ${JSON.stringify(hello.format)}, but this node uses ${linkFormat}: the peer runs another release`,
    )
  }
  const isSane =
    hello.isQuiet === true &&
    isHalf(hello.self) &&
    (hello.peer === undefined || isHalf(hello.peer)) &&
    Array.isArray(hello.received) &&
    hello.received.length >= 2 &&
    hello.received.every(isCount) &&
    Array.isArray(hello.protocols) &&
    hello.protocols.length <= maxProtocols &&
    hello.protocols.every((name) => typeof name === 'string' && name.length > 0 && name.length <= maxNameLength)
  if (!isSane) throw new LinkViolation('a hello with fields missing or wrong')
  return hello as Hello
}

export function isSameEnd(one: SessionEndId | undefined, other: SessionEndId | undefined): boolean {
  return one?.process === other?.process && one?.session === other?.session
}

function isHalf(value: unknown): value is SessionEndId {
  const half = value as Partial<SessionEndId> | null
  if (typeof half !== 'object' || half === null) return false
  return typeof half.process === 'string' && /^[0-9a-f]{32}$/.test(half.process) && isCount(half.session)
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0 && (value as number) < 2 ** 48
}
