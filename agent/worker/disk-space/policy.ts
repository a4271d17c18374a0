/** When a disk is too full, and what leaves it in which order. Pure. */

import { type Threshold, thresholdQuantity } from '../model/eviction-thresholds.ts'

export type DiskSpace = Record<'bavail' | 'blocks' | 'bsize' | 'ffree' | 'files', number>

export interface Amount {
  bytes: number
  inodes: number
}

/** For this long, a person may well notice that a deletion was a mistake. */
export const recentMs = 24 * 3_600_000

export interface DeletedVolume {
  /** The name that `skein volumes purge` takes. */
  id: string
  claim?: { namespace: string; name: string }
  /** Counted in running time, so it is never too high. */
  ageMs: number
  /** Another node is meant to have the same data. */
  isReplica?: boolean
}

export type Candidate = { kind: 'logs' | 'unused-images' } | ({ kind: 'trash' } & DeletedVolume)

export type Need =
  /** The disk is close to an eviction threshold. */
  | { kind: 'shortage' }
  /** An image of a replicated volume is created, grows, or returns from the trash. */
  | { kind: 'volume'; bytes: number; namespace: string; isReturning?: boolean }
  /** Container images for a failover are pulled only while the disk is less full than this. */
  | { kind: 'prefetch'; maxUsedPercent: number }

/** How much has to be freed to stay ahead of the eviction thresholds. */
export function shortage(disk: DiskSpace, thresholds: readonly Threshold[], marginShare = 0.05): Amount {
  const missing = (suffix: string, available: number, capacity: number): number => {
    // A file system that allocates inodes on demand reports none.
    if (capacity <= 0) return 0
    const margin = capacity * marginShare
    const limits = thresholds
      .filter(({ signal }) => signal.endsWith(suffix))
      .map((one) => thresholdQuantity(one, capacity))
    const limit = Math.max(0, ...limits)
    return Math.max(0, limit + Math.min(limit || margin, margin) - available)
  }
  return {
    bytes: missing('fs.available', disk.bavail * disk.bsize, disk.blocks * disk.bsize),
    inodes: missing('fs.inodesFree', disk.ffree, disk.files),
  }
}

export const isNothing = ({ bytes, inodes }: Amount): boolean => bytes <= 0 && inodes <= 0

/** How much has to be freed for a need. A new volume must not leave a shortage behind. */
export function missingFor(need: Need, disk: DiskSpace, thresholds: readonly Threshold[]): Amount {
  if (need.kind === 'shortage') return shortage(disk, thresholds)
  if (need.kind === 'volume')
    return { ...shortage({ ...disk, bavail: disk.bavail - need.bytes / disk.bsize }, thresholds), inodes: 0 }
  const leastFreeBlocks = Math.floor((disk.blocks * (100 - need.maxUsedPercent)) / 100) + 1
  return { bytes: Math.max(0, leastFreeBlocks - disk.bavail) * disk.bsize, inodes: 0 }
}

/**
 * A volume that is created right after a deletion in its namespace may be the empty successor of data that was deleted by
 * mistake. A volume that returns from the trash may be followed by the others of its namespace.
 */
function givesWay(candidate: Candidate, need: Need): boolean {
  if (candidate.kind !== 'trash' || need.kind === 'shortage') return true
  const isOld = candidate.ageMs >= recentMs
  if (need.kind === 'prefetch') return isOld
  return candidate.claim?.namespace !== need.namespace || (isOld && !need.isReturning)
}

function rankOf(candidate: Candidate): number {
  if (candidate.kind !== 'trash') return candidate.kind === 'logs' ? 0 : 1
  return (candidate.ageMs >= recentMs ? 2 : 4) + (candidate.isReplica ? 0 : 1)
}

const ageOf = (candidate: Candidate): number => (candidate.kind === 'trash' ? candidate.ageMs : 0)

/** What gives way to a need, in the order of removal: logs, unused images, older trash, and the trash of the last day. */
export function removalOrder<One extends Candidate>(candidates: readonly One[], need: Need): One[] {
  return candidates.filter((one) => givesWay(one, need)).sort((a, b) => rankOf(a) - rankOf(b) || ageOf(b) - ageOf(a))
}

/** Postpones the deleted volumes whose space is not needed, because a larger one has to go anyway. */
export function sparingOrder<One extends Candidate>(
  order: readonly One[],
  sizes: readonly number[],
  missingBytes: number,
): One[] {
  let [count, surplusBytes] = [0, -missingBytes]
  while (count < order.length && surplusBytes < 0) surplusBytes += sizes[count++]!
  const spared: One[] = []
  for (let index = count - 1; index >= 0; index--) {
    if (order[index]!.kind !== 'trash' || sizes[index]! > surplusBytes) continue
    surplusBytes -= sizes[index]!
    spared.unshift(order[index]!)
  }
  return [...order.slice(0, count).filter((one) => !spared.includes(one)), ...spared, ...order.slice(count)]
}

export const isRecent = (candidate: Candidate): boolean => candidate.kind === 'trash' && candidate.ageMs < recentMs

/** Recent deletions that together take a smaller share of the disk would hardly delay an eviction. */
const leastReliefShare = 0.01

/**
 * What leaves a disk that is nearly full. Recent deletions become permanent only if they free a useful amount, and that
 * ends the shortage or pods would be evicted.
 */
export function reliefOrder<One extends Candidate>(
  order: readonly One[],
  sizes: readonly number[],
  disk: DiskSpace,
  thresholds: readonly Threshold[],
): One[] {
  const missing = shortage(disk, thresholds)
  if (missing.inodes > 0) return [...order]
  const isEnough = sizes.reduce((sum, size) => sum + size, 0) >= missing.bytes
  // Just ahead of the eviction threshold, or of a full disk if there is none.
  const isUrgent = shortage(disk, thresholds, 0.01).bytes > 0
  const recentBytes = order.reduce((sum, one, index) => sum + (isRecent(one) ? sizes[index]! : 0), 0)
  const purgesRecent = recentBytes >= disk.blocks * disk.bsize * leastReliefShare && (isEnough || isUrgent)
  return purgesRecent ? sparingOrder(order, sizes, missing.bytes) : order.filter((one) => !isRecent(one))
}

export interface Room {
  freeBytes: number
  /** From `missingFor`. */
  missingBytes: number
  /** Of everything in `removalOrder`. */
  removableBytes: number
  /** Whether the disk has trash that does not give way to this need. */
  hasSparedTrash: boolean
}

/** Nothing is removed for a need that would remain unmet. */
export function canMeet(need: Need, { freeBytes, missingBytes, removableBytes, hasSparedTrash }: Room): boolean {
  if (need.kind === 'shortage' || removableBytes >= missingBytes) return true
  // A volume may use the margin above the eviction threshold, unless the resulting shortage would purge the spared trash.
  return need.kind === 'volume' && !hasSparedTrash && freeBytes + removableBytes >= need.bytes
}
