/** What a transport that acknowledges by itself (UDX) knows about a connection. */
export interface Delivery {
  /** True if the peer's transport has acknowledged every byte that was written. */
  isComplete: boolean
  /** A counter that grows while packets arrive. */
  receivedPackets: number
  /** The transport's smoothed round-trip time; 0 if it has none. */
  rttMs: number
}

/** A `beacon` is any frame that needs no response, because the transport's acknowledgement confirms it. It counts as sent. */
export type Due = 'ping' | 'routine ping' | 'beacon' | 'dead'

/** Decides when a path is pinged and when it is dead, and measures its round-trip time. Pure. */
export interface KeepAlive {
  /** True if small amounts of data are acknowledged only by the next frame that is sent anyway. */
  readonly isQuiet: boolean
  /** Smoothed; undefined until it was measured. */
  rttMs: number | undefined
  /** The path becomes the active one. Pings that were sent while it was in reserve do not count. */
  begin(): void
  /** Any frame has arrived. */
  heard(nowMs: number): void
  receivedData?(nowMs: number): void
  /** `isWatched`: the transport or the peer will confirm this data soon, whether or not it is a request. */
  sentData?(nowMs: number, isWatched: boolean): void
  /** Returns the token of a ping that is sent now. A routine ping may be given more time for its pong. */
  ping(nowMs: number, isRoutine?: boolean): number
  /** Returns true if the pong answers the last ping. */
  answered(token: number, nowMs: number): boolean
  /** What the active path needs by now. `isOutstanding`: the session has unacknowledged data. */
  due(nowMs: number, isOutstanding: boolean, delivery?: Delivery): Due | undefined
  deadlineMs(isOutstanding: boolean): number
  dueInReserve(nowMs: number): 'ping' | 'dead' | undefined
  reserveDeadlineMs(): number
}

/** The least time that a pong may take. */
export const minAnswerMs = 1500
/** A timer that is this late shows that this host stalled, and says nothing about the peer. Pending input is read first. */
export const stallMs = 250

export function smoothedRttMs(rttMs: number | undefined, sampleMs: number): number {
  return rttMs === undefined ? sampleMs : rttMs + (sampleMs - rttMs) / 4
}

/** Rounds up to a multiple of `gridMs`, so that one wake-up serves all links. */
export function onGrid(atMs: number, gridMs: number): number {
  return Math.ceil(atMs / gridMs) * gridMs
}
