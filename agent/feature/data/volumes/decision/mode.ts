/** When a volume that prefers a mirror gets one, and how it returns to a copy. Pure. See ../holder/DESIGN.md. */
import {
  holdersOf,
  type MirrorReadiness,
  type VolumeSpec,
  type VolumeState,
} from '../../../../../api/object/volume-kind.ts'
import { cancelHandover } from './handover.ts'
import { bestBy, type NodeFacts, type Nodes, shareNetwork } from './node-facts.ts'

export interface MirrorObstacle {
  /** `pending` ends automatically, and `in-use` at the pods' next stop or with a `mirrorRequest`. */
  code: Exclude<MirrorReadiness, 'ready'> | 'no-drbd' | 'no-peer' | 'encrypted' | 'pending'
  reason: string
}

const reasons = {
  'in-use': 'adds DRBD when the pods next stop; skein protect restarts them now',
  'no-room': 'has no room for the mirror beside its copy; free disk space there',
  'has-snapshots': 'has VolumeSnapshots or diverged versions that a mirror would overwrite; delete them',
  failed: 'could not set the mirror up; see the events of the PVC, then run skein protect',
  'no-drbd': 'cannot use DRBD; run skein check there',
  pending: 'is preparing the mirror',
}

/** Why this node cannot be one half of a new mirror. A node that has data must have said itself that it can. */
export function obstacleOn({ name, modes }: NodeFacts, state: VolumeState): MirrorObstacle | undefined {
  const hasData = state.populated && (holdersOf(state).includes(name) || state.retiring?.includes(name))
  const readiness = hasData ? (state.mirrorReadiness?.[name] ?? 'pending') : 'ready'
  const code = modes.includes('mirrored') ? readiness : 'no-drbd'
  return code === 'ready' ? undefined : { code, reason: `${name} ${reasons[code]}` }
}

/** A possible holder on the primary's network that asks for encryption, which DRBD lacks. */
export const encryptingNode = (primary: NodeFacts, nodes: Nodes): NodeFacts | undefined =>
  [...nodes.values()].find((node) => node.alwaysEncrypts && node.modes.length > 0 && shareNetwork(primary, node))

/** Why a volume in this state gets no mirror even if it prefers one. Obstacles that a restart of the pods would not remove come first. */
export function whyNotMirrored(state: VolumeState, nodes: Nodes): MirrorObstacle | undefined {
  if (state.mirror) return undefined
  const primary = nodes.get(state.primary)
  const near = [...nodes.values()].filter((node) => primary && node !== primary && shareNetwork(primary, node))
  if (!primary || near.length === 0) return { code: 'no-peer', reason: 'its network has no second server' }
  const encrypting = encryptingNode(primary, nodes)?.name
  if (encrypting)
    return {
      code: 'encrypted',
      reason: `${encrypting} runs with --encrypt always, and mirror traffic is not encrypted`,
    }
  const ofPeer = bestBy(
    near.map((node) => obstacleOn(node, state)),
    (one) => [one !== undefined, one?.code === 'no-drbd'],
  )
  const all = [obstacleOn(primary, state), ofPeer].filter((one) => one !== undefined)
  return bestBy(all, ({ code }) => [code === 'pending', code === 'in-use'])
}

/** Whether the Volume lets the peer take over without loss: it is current, or a new primary may still give the volume back. */
export const trustsPeer = ({ mirror, promotion }: VolumeState): boolean =>
  mirror !== undefined && (mirror.state === 'current' || (promotion !== undefined && !promotion.accepted))

/** What a primary stores before it writes without DRBD. The class `mirrored` gets no copy, so it never fails over with loss. */
export function withoutDrbd(state: VolumeState, { mode }: Pick<VolumeSpec, 'mode'>): VolumeState {
  const { mirror, promotion } = state
  if (!mirror) return state
  const next: VolumeState = {
    ...state,
    mirror: { ...mirror, state: 'outdated', fencings: mirror.fencings + 1 },
    ...(promotion && { promotion: { ...promotion, accepted: true } }),
  }
  return mode === 'copied' ? withoutMirror(next) : (cancelHandover(next) ?? next)
}

/** Undefined if the entry is as wanted, or the volume has a mirror. */
export function withReadiness(
  state: VolumeState,
  node: string,
  readiness: MirrorReadiness | undefined,
): VolumeState | undefined {
  const { [node]: stored, ...others } = state.mirrorReadiness ?? {}
  if (state.mirror || stored === readiness) return undefined
  return { ...state, mirrorReadiness: readiness ? { ...others, [node]: readiness } : others }
}

/**
 * The peer becomes a copy. The new epoch ends a handover, makes late steps of the mirror fail, and keeps an image from before the
 * change from counting as a recent copy.
 */
export function withoutMirror(state: VolumeState): VolumeState {
  const { mirror, handover: _handover, mirrorReadiness: _readiness, ...rest } = state
  return mirror ? { ...rest, epoch: state.epoch + 1, copies: [mirror.peer, ...state.copies] } : state
}
