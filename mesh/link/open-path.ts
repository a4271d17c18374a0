import type { KeepAlive } from './keep-alive.ts'
import type { PathKind } from './links.ts'

/** A connection as a link sees it. */
export interface OpenPath {
  id: number
  way: PathKind
  openedAtMs: number
  /** True once the peer's hello has come. */
  isAttached: boolean
  /** The ping that tells whether the way it competes with is alive. */
  challengeToken: number | undefined
  keepAlive: KeepAlive
}

/** From best to worst. */
const rankOf: Readonly<Record<PathKind, number>> = { udp: 0, websocket: 1, relayed: 2 }

export function isBetter(one: PathKind, other: PathKind): boolean {
  return rankOf[one] < rankOf[other]
}
