/** When a volume that prefers a mirror gets one, and how it returns to a copy. Pure. See ../mode/DESIGN.md. */
import { holdersOf, type MirrorReadiness, type VolumeState } from '../../../../../api/object/volume-kind.ts'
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

/** A node of the primary's network that asks for encryption, which DRBD lacks. */
export const encryptingNode = (primary: NodeFacts, nodes: Nodes): NodeFacts | undefined =>
  [...nodes.values()].find((node) => node.alwaysEncrypts && shareNetwork(primary, node))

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

/**
 * The peer becomes a copy. The new epoch ends a handover, makes late steps of the mirror fail, and keeps an image from before the
 * change from counting as a recent copy.
 */
export function withoutMirror(state: VolumeState): VolumeState {
  const { mirror, handover: _handover, mirrorReadiness: _readiness, ...rest } = state
  return mirror ? { ...rest, epoch: state.epoch + 1, copies: [mirror.peer, ...state.copies] } : state
}
