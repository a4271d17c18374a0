/** What a node does with its image, given the Volume and its own disk. Pure. */

import type { LostWrites, VolumeState } from '../../../../../api/object/volume-kind.ts'
import { type Choice, choose } from '../decision/choice.ts'
import { conversionRefusal } from '../decision/conversion-fence.ts'
import { type Evidence, inventoryOf } from '../decision/inventory.ts'
import { withLoss } from '../decision/loss-record.ts'
import { departureNeed, startNeed } from '../decision/needs.ts'
import { withPrimary, withRetiring } from '../decision/primary-change.ts'
import { lossOf } from '../decision/promote.ts'
import type { ImageRecord } from '../image/image.ts'
import type { Place, PlaceVersion } from '../shared/place.ts'
import type { Role } from './plugin.ts'
import type { HolderReport } from './report.ts'

export type DiskState = Pick<ImageRecord, 'epoch' | 'primaryEpoch' | 'sealedAt' | 'term' | 'uncheckedEpoch' | 'notes'> &
  Partial<Pick<ImageRecord, 'claim'>>

export function roleOf({ primary, mirror, copies, retiring }: VolumeState, node: string): Role {
  if (primary === node) return 'primary'
  if (mirror?.peer === node) return 'mirror'
  if (copies.includes(node)) return 'copy'
  return retiring?.includes(node) ? 'retiring' : 'orphan'
}

/**
 * The state brought up to a later epoch on this node's disk; undefined if the disk knows no better. A Volume falls behind
 * when the cluster is restored or recovered, or a mirror is promoted without quorum.
 */
export function withDiskEpoch(state: VolumeState, node: string, disk: DiskState | undefined): VolumeState | undefined {
  const term = disk && disk.primaryEpoch === disk.epoch ? { epoch: disk.epoch, primary: node } : disk?.term
  if (!term || term.epoch <= state.epoch) return undefined
  const next = { ...withPrimary(state, term.primary, term.epoch), ...(disk?.term && { populated: true }) }
  const lost = unstoredLossOf(state, disk)
  return lost ? withLoss(next, lost) : next
}

/** A mirror that is promoted without quorum notes the loss on its disk. It reaches the Volume together with the epoch. */
export function unstoredLossOf(stored: VolumeState, disk: DiskState | undefined): LostWrites | undefined {
  const lost = disk?.notes?.loss as LostWrites | undefined
  return lost && lost.epoch > stored.epoch ? lost : undefined
}

/** Adds a holder that a restored Volume has forgotten, so that its data is compared and can be promoted. Otherwise undefined. */
export function withForgottenHolder(state: VolumeState, node: string, disk: DiskState): VolumeState | undefined {
  if (disk.uncheckedEpoch === undefined || roleOf(state, node) !== 'orphan' || state.purged) return undefined
  return withRetiring(state, [...(state.retiring ?? []), node])
}

/** Whether the image is left from before provisioning began again. A `term` shows that it was in use, which a restored Volume has forgotten. */
export const isAbandoned = (
  { firstEpoch = 0 }: VolumeState,
  { epoch, primaryEpoch = epoch, term }: DiskState,
): boolean => primaryEpoch < firstEpoch && !term

/** A seal ends only with its epoch: the successor may be writing already, whatever a stale Volume says. */
export const isSealed = (state: VolumeState, disk: DiskState): boolean =>
  disk.sealedAt !== undefined && disk.primaryEpoch === state.epoch

/** Why a further pod may not mount the volume on this node. */
export function mountRefusal(state: VolumeState, node: string, disk: DiskState | undefined): string | undefined {
  if (state.trashedAt || state.purged) return 'it was deleted; see `skein volumes list`'
  if (state.primary !== node) return `its primary is node ${state.primary}, so its pods must run there`
  if (state.handover) return `it is moving to node ${state.handover.to}`
  if (!state.populated) return 'its first content is being written'
  if (disk?.primaryEpoch !== state.epoch || disk.epoch !== state.epoch) return 'this node is taking it over'
  return isSealed(state, disk)
    ? 'it was stopped for a move to another node'
    : conversionRefusal(state, disk.claim, disk.notes)
}

/**
 * Whether the primary may serve its image.
 * @param version of that image; undefined below a mirror
 */
export function chooseAtStart(
  evidence: Evidence & { state: VolumeState },
  { uncheckedEpoch }: DiskState,
  version: PlaceVersion | undefined,
): Choice {
  const { epoch, primary, confirmedEpoch = 0 } = evidence.state
  const isUnchecked = uncheckedEpoch !== undefined && confirmedEpoch <= uncheckedEpoch
  const own: Place = { kind: 'image', node: primary, state: 'present', isCurrent: !isUnchecked, version }
  return choose([own, ...inventoryOf(evidence)], startNeed(epoch, isUnchecked, version))
}

/** Whether an unchecked primary has a peer that is known to have every acknowledged write, and no person has chosen its own data. */
export function hasBetterPeer(
  state: VolumeState,
  { uncheckedEpoch }: DiskState,
  reports: readonly HolderReport[],
): boolean {
  const peer = reports.find(({ node }) => node === state.mirror?.peer)
  if (uncheckedEpoch === undefined || (state.confirmedEpoch ?? 0) > uncheckedEpoch || !peer) return false
  return lossOf(state, peer)?.kind === 'nothing'
}

/**
 * The peer whose consistent data an unchecked primary would overwrite. Even an outdated mirror is newer than a disk from before its
 * fencing, and the unmounted images have no versions to compare.
 */
export function rivalPeer(
  { mirror, confirmedEpoch = 0 }: VolumeState,
  { uncheckedEpoch }: DiskState,
  reports: readonly HolderReport[],
): string | undefined {
  const peer = reports.find(({ node }) => node === mirror?.peer)
  if (uncheckedEpoch === undefined || confirmedEpoch > uncheckedEpoch || !peer) return undefined
  return peer.capacityBytes > 0 && peer.mirror?.state !== 'resyncing' ? peer.node : undefined
}

/** Whether the primary serves data that no holder is ahead of. A handover may be flushed, now or soon, with what this node's disk has forgotten. */
export function isPrimaryChecked(state: VolumeState, reports: readonly HolderReport[]): boolean {
  const report = reports.find(({ node }) => node === state.primary)
  if (report?.primaryEpoch !== state.epoch || state.handover) return false
  return !(report.missing || report.isUnchecked || report.isWaiting)
}

/** Whether a holder has everything that this node has, and has been verified. The reports include this node's. */
export function hasSuccessor(node: string, state: VolumeState, reports: readonly HolderReport[]): boolean {
  const inventory = inventoryOf({ volume: reports[0]?.volume ?? '', state, reports, isAwaited: () => false })
  return 'use' in choose(inventory, departureNeed(node))
}

/** Whether all holders have the data, so that a former holder's image is not needed. */
export function isFullyHeld(state: VolumeState, reports: readonly HolderReport[]): boolean {
  const of = (node: string) =>
    reports.find((report) => report.node === node && report.epoch === state.epoch && !report.error)
  if (state.mirror?.state === 'outdated' || of(state.primary)?.primaryEpoch !== state.epoch) return false
  return state.copies.every((node) => of(node)?.newest !== undefined)
}

/** The holder that has to grow before the primary. A copy that does not answer grows when it returns. */
export function growsFirst(
  state: VolumeState,
  sizeBytes: number,
  reports: readonly HolderReport[],
): string | undefined {
  const peer = state.mirror?.peer
  if (peer && !reports.some(({ node }) => node === peer)) return peer
  return reports.find(({ capacityBytes }) => capacityBytes > 0 && capacityBytes < sizeBytes)?.node
}

/** The free space to publish. It never exceeds the real value, and stays the same through small changes. */
export function publishedFreeBytes(freeBytes: number, published: number | undefined): number {
  const step = 32 * 2 ** 20
  if (published !== undefined && published <= freeBytes && published >= freeBytes * 0.8 - 2 * step) return published
  return Math.floor((freeBytes * 0.9) / step) * step
}
