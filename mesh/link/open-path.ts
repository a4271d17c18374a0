import type { KeepAlive } from './keep-alive.ts'
import type { PathKind } from './links.ts'

/** A connection as a link sees it. */
export interface OpenPath {
  id: number
  pathKind: PathKind
  openedAtMs: number
  /** True once the peer's hello has come. */
  isAttached: boolean
  /** The token of the ping that tests whether the competing path is still alive. */
  challengeToken: number | undefined
  keepAlive: KeepAlive
}

/** From best to worst. */
const rankOf: Readonly<Record<PathKind, number>> = { udp: 0, websocket: 1, relayed: 2 }

export function isBetter(one: PathKind, other: PathKind): boolean {
  return rankOf[one] < rankOf[other]
}
