import type { PeerLink } from './network-links.ts'

/** Why a peer must be probed: `local` is also announced to the peer, so that both ends become active. */
export type WakeCause = 'local' | 'peer'

/** What the news of a link requires. */
export interface LinkReaction {
  wake: WakeCause | undefined
  /** If the peer is active, all its endpoints should be pinged again. */
  isChanged: boolean
}

/**
 * Compares two states of the link to a peer. A link that opens for another purpose wakes nothing, unless the peer may be
 * on a local network (`mayBeNear`), where probing is free and finds the direct route. Pure.
 */
export function reactionTo(before: PeerLink | undefined, link: PeerLink, mayBeNear: boolean): LinkReaction {
  const [last, heard] = [before?.heard, link.heard]
  const isNewConnection =
    link.isLinked &&
    (!before?.isLinked || before.sessionId !== link.sessionId || before.status.isLocal !== link.status.isLocal)
  // A peer sends its first message of a session only when it is active.
  const isAsked = heard !== undefined && (heard.keys !== last?.keys || heard.message.wakes !== last.message.wakes)
  const wake = isAsked ? 'peer' : isNewConnection && mayBeNear ? 'local' : undefined
  return { wake, isChanged: isNewConnection || !Bun.deepEquals(heard?.message.offered, last?.message.offered) }
}

/** A peer stays active for this long after the last pod packet to or from it. */
export const defaultIdleAfterMs = 30_000

const [minRoundMs, maxRoundMs] = [250, 2000]

/** The time between two rounds of probing, which is long enough for a reply. */
export const roundMsOf = (roundTripMs = 0): number => Math.min(maxRoundMs, Math.max(minRoundMs, 1.25 * roundTripMs))

/** How long a peer has to send its keys before it counts as silent. Opening a link adds to that. */
export const keysTimeoutMs = ({ sessionId, status }: PeerLink): number =>
  4 * roundMsOf(status.rttMs) + (sessionId === undefined ? 4000 : 0)

/** How long an idle path may take to open before new connections prefer other nodes. */
export const overdueMs = (roundTripMs: number): number => Math.max(1500, 8 * roundTripMs)
