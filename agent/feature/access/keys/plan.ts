/** Decides the leader's next step in a key rotation. Pure. */
import { tokenReloadMs } from '../../../../mesh/identity/keys/keyring-follower.ts'
import type { Exposure, Quarantine, Rotation } from '../../../../mesh/identity/keys/rotation-record.ts'
import type { Member } from '../../../../mesh/identity/member.ts'

export interface NodeFacts extends Pick<Member, 'key' | 'role' | 'joinedMs'> {
  isGone: boolean
  /** It has confirmed the current phase. */
  hasConfirmed: boolean
  hasEnvelope: boolean
}

export interface RotationFacts {
  rotation: Rotation
  /** The nodes that are not quarantined. */
  nodes: readonly NodeFacts[]
  /** The voters and learners of the Raft configuration. */
  participants: readonly string[]
  /** The number of the newest key set in the state. */
  sealedNumber: number | undefined
  /** How long this leader has seen the current phase. */
  phaseAgeMs: number
  nowMs: number
}

export type Step =
  | { kind: 'wait'; forMs?: number }
  | { kind: 'quarantine'; keys: string[]; reason: Quarantine['reason'] }
  | { kind: 'create' | 'reseal' | 'switch' | 'retire' | 'retire-if-unused' }

/** A rotation goes on without a member that has not confirmed a phase within this time. */
export const confirmationMs = 20_000
/** Aggregated API servers need a moment to load the new front proxy CA from its ConfigMap. */
export const minSpreadMs = 5000
/** The Raft configuration has no change event. */
const configurationPollMs = 500

export function nextStep(facts: RotationFacts): Step {
  const { rotation, phaseAgeMs, nowMs } = facts
  const peers = facts.nodes.filter(({ role }) => role === 'peer')
  if (rotation.phase === 'isolate') return isolationStep(facts, peers)
  if (facts.sealedNumber !== rotation.number) return { kind: 'create' }
  if (peers.some((peer) => !peer.hasEnvelope)) return { kind: 'reseal' }
  if (rotation.phase === 'complete') return { kind: 'wait' }
  if (rotation.phase === 'spread') {
    const dueMs = peers.every((peer) => peer.hasConfirmed || peer.isGone) ? minSpreadMs : confirmationMs
    return phaseAgeMs >= dueMs ? { kind: 'switch' } : { kind: 'wait', forMs: dueMs - phaseAgeMs }
  }
  // The phase's age bounds the wait if cluster time was set back.
  const remainingMs = rotation.retireAfterMs - Math.max(nowMs - rotation.switchedMs!, phaseAgeMs)
  if (remainingMs > 0) return { kind: 'wait', forMs: remainingMs }
  return { kind: rotation.isForced ? 'retire' : 'retire-if-unused' }
}

/** The new keys are created only when nobody who may serve the intruder takes part in the log. */
function isolationStep({ rotation, nodes, participants, phaseAgeMs }: RotationFacts, peers: NodeFacts[]): Step {
  const joined = joinedSince(rotation.exposure!, nodes)
  if (joined.length > 0) return { kind: 'quarantine', keys: joined, reason: 'joined' }
  const silent = peers.filter((peer) => !peer.hasConfirmed)
  const isDue = phaseAgeMs >= confirmationMs
  const away = nodes.filter((node) => !node.hasConfirmed && (node.isGone || (isDue && silent.includes(node))))
  if (away.length > 0) return { kind: 'quarantine', keys: away.map(({ key }) => key), reason: 'unreachable' }
  if (silent.length > 0) return { kind: 'wait', forMs: confirmationMs - phaseAgeMs }
  const trusted = new Set(peers.map(({ key }) => key))
  return participants.every((key) => trusted.has(key))
    ? { kind: 'create' }
    : { kind: 'wait', forMs: configurationPollMs }
}

/** The keys of the nodes that the intruder may have added. */
export function joinedSince(
  { sinceMs, orderedOn }: Exposure,
  nodes: readonly Pick<Member, 'key' | 'joinedMs'>[],
): string[] {
  return nodes.filter(({ key, joinedMs }) => joinedMs >= sinceMs && key !== orderedOn).map(({ key }) => key)
}

/** A client that has used an old key since this time delays the retirement. Uses just after the switch are normal. */
export function recentUseSinceMs({ switchedMs = 0, retireAfterMs }: Rotation, nowMs: number): number {
  return Math.max(switchedMs + Math.min(tokenReloadMs, retireAfterMs * 0.75), nowMs - retireAfterMs)
}
