import { KeepAlive } from './keep-alive.ts'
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

/** A connection whose peer sends no hello within this time is closed. */
const helloTimeoutMs = 5000

export function createPath(id: number, pathKind: PathKind, isChooser: boolean, nowMs: number): OpenPath {
  const keepAlive = new KeepAlive(isChooser, nowMs)
  return { id, pathKind, openedAtMs: nowMs, isAttached: false, challengeToken: undefined, keepAlive }
}

export const helloDeadlineMs = ({ openedAtMs }: OpenPath): number => openedAtMs + helloTimeoutMs

/** When a path that is not the active one next needs attention. */
export const standbyDeadlineMs = (path: OpenPath): number =>
  path.isAttached ? path.keepAlive.reserveDeadlineMs() : helloDeadlineMs(path)

/** The best attached path. The active path wins a tie. */
export function bestPath(paths: Iterable<OpenPath>, active: OpenPath | undefined): OpenPath | undefined {
  let best = active
  for (const path of paths) {
    if (path.isAttached && (best === undefined || rankOf[path.pathKind] < rankOf[best.pathKind])) best = path
  }
  return best
}
