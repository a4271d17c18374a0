import { holdersOf, type VolumeState } from '../../../../../api/object/volume-kind.ts'

/**
 * The state in which `to` is the primary. The former primary stays a holder, so that it can catch up, and keep what only it
 * has. The mirror is outdated afterwards.
 */
export function withPrimary(state: VolumeState, to: string, epoch: number): VolumeState {
  const {
    handover,
    handedOver: _,
    promotion: _promotion,
    mirrorReadiness: _readiness,
    retiring,
    mirror,
    ...rest
  } = state
  const swap = (node: string): string => (node === to ? state.primary : node)
  const copies = state.copies.map(swap)
  const peer = mirror && swap(mirror.peer)
  if (![to, peer, ...copies].includes(state.primary)) copies.push(state.primary)
  const next: VolumeState = { ...rest, epoch, primary: to, copies }
  if (mirror && peer) next.mirror = { ...mirror, peer, state: 'outdated', fencings: mirror.fencings + 1 }
  if (mirror && handover?.flushed && handover.to === to && epoch === state.epoch + 1) next.handedOver = true
  return withRetiring(next, retiring ?? [])
}

/** The state in which the primary may write without its standby. `fencings` rises above `usedCount` too. */
export function withOutdatedMirror(state: VolumeState, usedCount = 0): VolumeState {
  const { mirror, promotion } = state
  return {
    ...state,
    ...(mirror && { mirror: { ...mirror, state: 'outdated', fencings: Math.max(mirror.fencings, usedCount) + 1 } }),
    ...(promotion && { promotion: { ...promotion, accepted: true } }),
  }
}

/** Sets `retiring` to those of the nodes that have no other role. */
export function withRetiring(state: VolumeState, nodes: readonly string[]): VolumeState {
  const { retiring: _retiring, ...rest } = state
  const holders = holdersOf(state)
  const retiring = [...new Set(nodes)].filter((node) => !holders.includes(node))
  return retiring.length > 0 ? { ...rest, retiring } : rest
}
