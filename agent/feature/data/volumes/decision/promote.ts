/** Making another holder the primary without the old primary's help. */
import { holdersOf, type VolumeMode, type VolumeState } from '../../../../../api/object/volume-kind.ts'
import { type Loss, lostAfter } from '../shared/promotion.ts'
import { isCurrentPeer } from './handover.ts'
import type { HolderReport } from './holder-report.ts'
import { withPrimary } from './primary-change.ts'

/**
 * A restored cluster has forgotten its latest epochs. A decision that gives up holders it has not heard skips this many, so that
 * such a holder does not take the volume back when it returns.
 */
const forgottenEpochs = 1000

export type Promotion = { state: VolumeState; loss: Loss } | { refusal: string }

/** @param report The answer of the node to promote. Ask for it after reading `state`. */
export function promote(state: VolumeState, mode: VolumeMode, report: HolderReport, isForced = false): Promotion {
  const { node } = report
  if (state.trashedAt || state.purged) return { refusal: 'the volume is deleted; undelete it first' }
  if (node === state.primary) return { refusal: `${node} is the primary already` }
  if (![...holdersOf(state), ...(state.retiring ?? [])].includes(node)) return { refusal: `${node} holds no copy` }
  if (report.epoch > state.epoch) return { refusal: `${node} has a later epoch than the cluster; try again shortly` }
  if (state.mirror?.peer === node && report.mirror?.state === 'resyncing')
    return {
      refusal: `the mirror on ${node} is partly resynchronized, so it is not consistent; bring ${state.primary} back, or restore a backup with skein volumes restore`,
    }
  const loss = lossOf(state, report)
  if (!loss) return { refusal: `${node} has no complete copy yet` }
  const breaksGuarantee = mode === 'mirrored' && loss.kind !== 'nothing'
  const cause = 'isWaived' in loss ? `, because ${state.primary} may continue alone while there is no third vote` : ''
  if (breaksGuarantee && !isForced)
    return { refusal: `${node} may lack acknowledged writes${cause}; bring ${state.primary} back, or use --force` }
  const promotion = { from: state.primary, ...(breaksGuarantee && { forced: true }) }
  const epoch = Math.max(state.epoch + (report.isUnchecked ? forgottenEpochs : 1), state.epochFloor ?? 0)
  const next = { ...withPrimary(state, node, epoch), promotion }
  return { state: loss.kind === 'nothing' ? next : { ...next, confirmedEpoch: epoch }, loss }
}

/** A person lets a waiting primary continue with its own data. Newer copies then become diverged versions. */
export function confirmPrimary({ handover: _, ...state }: VolumeState): VolumeState {
  const epoch = Math.max(state.epoch + forgottenEpochs, state.epochFloor ?? 0)
  return { ...state, epoch, confirmedEpoch: epoch }
}

/** A volume that begins again from a backup. A lost server that returns keeps its data as a diverged version. */
export function refilledState(node: string, highestEpoch: number): VolumeState {
  return { epoch: highestEpoch + forgottenEpochs, primary: node, copies: [] }
}

/** Undefined if the node has no complete copy. */
export function lossOf(
  state: VolumeState,
  { node, newest, lagSeconds, mirror, isUnchecked }: HolderReport,
): Loss | undefined {
  if (state.mirror?.peer === node) {
    if (isCurrentPeer(state, node) && mirror && !mirror.isBehind && !isUnchecked)
      return mirror.hasWaived && !state.handover?.flushed
        ? { kind: 'since-fencing', isWaived: true }
        : { kind: 'nothing' }
    const since = state.mirror.outdatedAt
    return { kind: 'since-fencing', ...(since && { since }) }
  }
  if (!newest) return undefined
  if (state.handover?.flushed && state.handover.to === node && !isUnchecked) return { kind: 'nothing' }
  return { kind: 'since-copy', takenAtMs: newest.takenAtMs, ...(lagSeconds !== undefined && { lagSeconds }) }
}

export function describeLoss(loss: Loss): string {
  if (loss.kind === 'nothing') return 'no acknowledged write is lost'
  if (loss.kind !== 'since-copy') return 'it lacks the writes since the mirror was disconnected'
  return `it lacks any writes after ${lostAfter(loss)}`
}
