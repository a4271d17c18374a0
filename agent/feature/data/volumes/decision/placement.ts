/** Which nodes hold a volume's mirror and copies. */
import {
  holdersOf,
  type ImageNeeds,
  roomBytesFor,
  supportsImage,
  type VolumeSpec,
  type VolumeState,
  wantedCopies,
} from '../../../../../api/object/volume-kind.ts'
import { obstacleOn } from './mode.ts'
import { areNeighbours, bestBy, type NodeFacts, type Nodes, shareNetwork } from './node-facts.ts'
import { withRetiring } from './primary-change.ts'

/** How long a holder may be absent before it is replaced. One that is only cut off gets longer, because a new copy may cross a metered line. */
export const replaceAfterMs = ({ health }: Pick<NodeFacts, 'health'>): number =>
  health === 'away' ? 3_600_000 : 600_000

export interface PlacementOptions {
  /** The holders of another volume of the same pod. They are preferred, because the volumes fail over together. */
  together?: readonly string[] | undefined
  /** The volume must not get its first mirror now. */
  staysCopy?: boolean | undefined
  /** The node to which a `mirrored` volume shall be handed over. */
  peer?: string | undefined
}

/** Whether a new image can be placed on the node. */
export function canHold(node: NodeFacts, needs: ImageNeeds): boolean {
  return node.health === 'ready' && supportsImage(node, needs) && node.freeBytes >= roomBytesFor(needs)
}

/** The primary of a volume for which no pod waits: the node with most room, among those with a neighbour if possible. */
export function choosePrimary(needs: ImageNeeds, nodes: readonly NodeFacts[]): string | undefined {
  const able = nodes.filter((node) => canHold(node, needs) && !node.isCordoned)
  const isAlone = (node: NodeFacts): boolean => !able.some((other) => other !== node && shareNetwork(node, other))
  return bestBy(able, (node) => [isAlone(node), -node.freeBytes])?.name
}

/**
 * Adds missing holders, and replaces those that have been absent for too long if another node has room. Nothing changes while the
 * primary is away, because only the primary can fill a new copy.
 */
export function place(state: VolumeState, spec: VolumeSpec, nodes: Nodes, options: PlacementOptions = {}): VolumeState {
  const primary = nodes.get(state.primary)
  if (primary?.health !== 'ready' || state.handover || state.trashedAt || state.purged) return state
  // A new primary that finds its data unfit gives the volume back to its peer.
  if (state.mirror && state.promotion && !state.promotion.accepted) return state
  const held = holdersOf(state)
  const usable = [...nodes.values()].filter((node) => {
    if (node === primary) return false
    if (held.includes(node.name)) return node.health === 'ready' || node.forMs < replaceAfterMs(node)
    if (state.retiring?.includes(node.name)) return node.health === 'ready' && !node.isCordoned
    return !node.isCordoned && canHold(node, { ...spec, mode: 'copied' })
  })
  const choice = { spec, primary, usable, nodes, ...options }
  const mirrored =
    spec.mode === 'mirrored' || state.mirror ? withMirror(state, choice) : withPreferredMirror(state, choice)
  const former = [...(state.retiring ?? []), ...held].filter((name) => nodes.has(name))
  return withRetiring({ ...mirrored, copies: chooseCopies(mirrored, choice) }, former)
}

interface Choice extends PlacementOptions {
  spec: VolumeSpec
  primary: NodeFacts
  usable: NodeFacts[]
  nodes: Nodes
}

/** A holder moves only from a zone that it is known to share to one that is known to differ, so labelling nodes one by one moves nothing twice. */
function isBadlySpread({ zone }: NodeFacts, isHolder: boolean, others: (NodeFacts | undefined)[]): boolean {
  return zone === undefined ? !isHolder : others.some((other) => other?.zone === zone)
}

/** Chooses the standby. Without a replacement, one that is absent stays until its Node is removed. */
function withMirror(state: VolumeState, { primary, usable, nodes, together, peer: wanted }: Choice): VolumeState {
  const { mirror, ...rest } = state
  const able = usable.filter(
    (node) => shareNetwork(primary, node) && (node.name === mirror?.peer || node.modes.includes('mirrored')),
  )
  const peer = bestBy(able, (node) => [
    node.name !== wanted,
    !together?.includes(node.name),
    isBadlySpread(node, node.name === mirror?.peer, [primary]),
    node.name !== mirror?.peer,
    state.copies.includes(node.name),
    -node.freeBytes,
  ])?.name
  // The new epoch makes late steps of the mirror fail, and lets a later mirror count its fencings from zero.
  if (peer === undefined && mirror?.state === 'outdated' && !nodes.has(mirror.peer))
    return { ...rest, epoch: state.epoch + 1 }
  if (peer === undefined || peer === mirror?.peer) return state
  return { ...state, mirror: { peer, state: 'outdated', fencings: mirror ? mirror.fencings + 1 : 0 } }
}

/** Gives a `copied` volume the mirror that it prefers. */
function withPreferredMirror(state: VolumeState, choice: Choice): VolumeState {
  const { spec, primary, staysCopy } = choice
  if (!spec.prefersMirror || spec.policy.copies === 0 || staysCopy) return state
  const obstacle = obstacleOn(primary, state)
  // Without a copy, nothing is lost by assuming that the primary will be ready.
  if (obstacle && (obstacle.code !== 'pending' || state.copies.length > 0)) return state
  // The mirror goes where the copy is, or where the other volumes of the pod are.
  const wanted = choice.together ?? state.copies
  const near = choice.usable.filter((node) => shareNetwork(primary, node))
  const settled = near.filter(({ name }) => wanted.includes(name))
  const usable = (settled.length > 0 ? settled : near).filter((node) => canHold(node, spec) && !obstacleOn(node, state))
  const { mirrorReadiness: _, ...next } = withMirror(state, { ...choice, usable })
  return next.mirror ? next : state
}

/** The first copy of a `copied` volume never goes to another site, because lines may be metered. Further copies prefer one. */
function chooseCopies(state: VolumeState, { spec, primary, usable, nodes, together }: Choice): string[] {
  const chosen: NodeFacts[] = []
  const peer = state.mirror?.peer
  const count = wantedCopies({ spec, status: state })
  for (let index = 0; index < count; index++) {
    const isLocal = index === 0 && spec.mode === 'copied' && !peer
    const open = usable.filter(
      (node) => node.name !== peer && !chosen.includes(node) && (!isLocal || areNeighbours(primary, node)),
    )
    const best = bestBy(open, (node) => [
      [primary, ...chosen].some((other) => areNeighbours(other, node)),
      areNeighbours(primary, node),
      !together?.includes(node.name),
      isBadlySpread(node, state.copies.includes(node.name), [primary, nodes.get(peer ?? ''), ...chosen]),
      !state.copies.includes(node.name),
      node.health !== 'ready',
      node.isCordoned,
      -node.freeBytes,
    ])
    if (best) chosen.push(best)
  }
  // A copy that is away or in the wrong site is better than none.
  const existing = state.copies.filter((name) => name !== peer && nodes.has(name))
  const kept = [...new Set([...chosen.map(({ name }) => name), ...existing])].slice(0, count)
  return [...new Set([...existing.filter((name) => kept.includes(name)), ...kept])]
}
