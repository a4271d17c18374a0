/** The steps of a planned change of the primary. Each returns the next state, or undefined if the step does not apply. */
import { holdersOf, type VolumeMode, type VolumeState } from '../../../../../api/object/volume-kind.ts'
import { withPrimary, withRetiring } from './primary-change.ts'

/** A `copied` volume gets a copy on `to` if it has none. A `mirrored` volume goes only to its current peer. */
export function beginHandover(state: VolumeState, mode: VolumeMode, to: string): VolumeState | undefined {
  if (state.handover || !state.populated || state.trashedAt || state.purged || to === state.primary) return undefined
  if (mode === 'mirrored' || state.mirror) return isCurrentPeer(state, to) ? { ...state, handover: { to } } : undefined
  return withRetiring({ ...state, copies: [...new Set([...state.copies, to])], handover: { to } }, state.retiring ?? [])
}

/** The primary begins a handover for its shutdown, or adopts that of a drain. There is no time for a new copy. */
export function announceShutdown(
  state: VolumeState,
  mode: VolumeMode,
  to: string,
  bootId: string,
): VolumeState | undefined {
  if (!holdersOf(state).includes(to)) return undefined
  const begun = state.handover?.to === to ? state : beginHandover(state, mode, to)
  return begun && { ...begun, handover: { ...begun.handover, to, shutdownOf: bootId } }
}

/** The primary's step. `flush` describes the handover for which it stopped writing. */
export function markFlushed(state: VolumeState, flush: { epoch: number; to: string }): VolumeState | undefined {
  if (state.epoch !== flush.epoch || state.handover?.to !== flush.to || state.handover.flushed) return undefined
  return { ...state, handover: { ...state.handover, flushed: true } }
}

export function completeHandover(state: VolumeState): VolumeState | undefined {
  const { handover, mirror } = state
  if (!handover?.flushed || (mirror && !isCurrentPeer(state, handover.to))) return undefined
  const next = withPrimary(state, handover.to, state.epoch + 1)
  return mirror ? { ...next, mirror: { ...mirror, peer: state.primary } } : next
}

/**
 * Raises the epoch although the primary stays. An epoch therefore has at most one handover: a late `flushed` cannot be taken
 * for a later one, and the primary's note on disk that it stopped writing expires.
 */
export function cancelHandover(state: VolumeState): VolumeState | undefined {
  const { handover, ...rest } = state
  return handover && { ...rest, epoch: state.epoch + 1 }
}

/** The primary has announced that it stops, and its successor may lack the last writes. The complete data will probably return. */
export function hasUnflushedStop({ handover }: VolumeState): boolean {
  return handover !== undefined && !handover.flushed
}

export function isCurrentPeer({ mirror }: VolumeState, node: string): boolean {
  return mirror?.peer === node && mirror.state === 'current'
}
