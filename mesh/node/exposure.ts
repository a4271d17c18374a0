/** Whether a node must be reachable from other networks, which takes the public DHT and a port on the router. Pure. */
import type { PeerKey } from '../link/links.ts'
import type { LocalMembers } from '../swarm/discovery-cache.ts'

/** Those who are no members and may come from anywhere: with a join token, with a profile, or back after a restore. */
export type ExpectedGuest = 'token' | 'profile' | 'former-member'

export type ExposureReason = ExpectedGuest | 'distant-member'

/** A member that has left the local network may only be rebooting. After this time, it may have been moved. */
export const missingAfterMs = 3 * 60_000
/** A node with another router has been moved itself. It waits only to hear whether the others have come along. */
export const missingAfterMoveMs = 10_000
/** A reason that has ended counts for this long, so that a removed node can still be told, and nothing flaps. */
export const lingerMs = 60_000

export interface Observation {
  /** The other full peers and edge nodes. */
  members: readonly PeerKey[]
  /** The nodes that are on this node's network now. */
  local: ReadonlySet<PeerKey>
  guests: readonly ExpectedGuest[]
  /** See `readRouterId`. */
  router?: string
}

export interface Exposure {
  /** When each reason that still counts last held. */
  reasons: ReadonlyMap<ExposureReason, number>
  /** When each member was last on this node's network, unless it has been missing for too long. */
  localMs: ReadonlyMap<PeerKey, number>
  /** The router when no member was last missing. */
  router?: string
}

/** After a power cut, the members that were local get the same time to return as after any reboot. */
export function exposureAtStart({ members, router }: LocalMembers, nowMs: number): Exposure {
  return { reasons: new Map(), localMs: new Map(members.map((key) => [key, nowMs])), router }
}

export function nextExposure(
  before: Exposure,
  { members, local, guests, router }: Observation,
  nowMs: number,
): Exposure {
  const hasMoved = router !== undefined && before.router !== undefined && router !== before.router
  const patienceMs = hasMoved ? missingAfterMoveMs : missingAfterMs
  const localMs = new Map(before.localMs.entries().filter(([, atMs]) => nowMs - atMs < patienceMs))
  for (const key of members) if (local.has(key)) localMs.set(key, nowMs)
  const reasons = new Map(before.reasons.entries().filter(([, atMs]) => nowMs - atMs < lingerMs))
  for (const guest of guests) reasons.set(guest, nowMs)
  if (members.some((key) => !localMs.has(key))) reasons.set('distant-member', nowMs)
  const isComplete = members.every((key) => local.has(key))
  return { reasons, localMs, router: isComplete ? (router ?? before.router) : before.router }
}

export const needsDht = ({ reasons }: Exposure): boolean => reasons.size > 0

/** Laptops do not dial a mapped port. */
export const needsMappedPort = ({ reasons }: Exposure): boolean => reasons.keys().some((reason) => reason !== 'profile')
