/** When a volume that prefers a mirror gets one. Pure. See ../holder/DESIGN.md. */
import { holdersOf, type MirrorReadiness, type VolumeState } from '../../../../../api/object/volume-kind.ts'
import { bestBy, type NodeFacts, type Nodes, shareNetwork } from './node-facts.ts'

export interface MirrorObstacle {
  /** `pending` and `in-use` end automatically. */
  code: Exclude<MirrorReadiness, 'ready'> | 'unsupported' | 'no-peer' | 'pending'
  reason: string
}

const reasons = {
  'in-use': "adds the mirror when the Job's pod that uses the volume has ended",
  'no-room': 'has no room for the mirror beside its copy; free disk space there',
  'has-snapshots': 'has VolumeSnapshots or diverged versions that a mirror would overwrite; delete them',
  failed: 'could not set the mirror up; see the events of the PVC, and then restart its pods',
  unsupported: 'needs FUSE and a confirmed upgrade for a mirror; run skein check there, or skein upgrade confirm',
  pending: 'is preparing the mirror',
}

/** Why this node cannot be one half of a new mirror. A node that has data must have said itself that it can. */
export function obstacleOn({ name, modes }: NodeFacts, state: VolumeState): MirrorObstacle | undefined {
  const hasData = state.populated && (holdersOf(state).includes(name) || state.retiring?.includes(name))
  const readiness = hasData ? (state.mirrorReadiness?.[name] ?? 'pending') : 'ready'
  const code = modes.includes('mirrored') ? readiness : 'unsupported'
  return code === 'ready' ? undefined : { code, reason: `${name} ${reasons[code]}` }
}

/** Why a volume in this state gets no mirror even if it prefers one. Obstacles that need a person come first. */
export function whyNotMirrored(state: VolumeState, nodes: Nodes): MirrorObstacle | undefined {
  if (state.mirror) return undefined
  const primary = nodes.get(state.primary)
  const near = [...nodes.values()].filter((node) => primary && node !== primary && shareNetwork(primary, node))
  if (!primary || near.length === 0) return { code: 'no-peer', reason: 'its network has no second server' }
  const ofPeer = bestBy(
    near.map((node) => obstacleOn(node, state)),
    (one) => [one !== undefined, one?.code === 'unsupported'],
  )
  const all = [obstacleOn(primary, state), ofPeer].filter((one) => one !== undefined)
  return bestBy(all, ({ code }) => [code === 'pending', code === 'in-use'])
}

/** Whether the Volume lets the peer take over without loss: it is current, or a new primary may still give the volume back. */
export const trustsPeer = ({ mirror, promotion }: VolumeState): boolean =>
  mirror !== undefined && (mirror.state === 'current' || (promotion !== undefined && !promotion.accepted))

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
