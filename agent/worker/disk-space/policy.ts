/** When a disk is too full. Pure. */

import { type Threshold, thresholdQuantity } from '../model/eviction-thresholds.ts'

export type DiskSpace = Record<'bavail' | 'blocks' | 'bsize' | 'ffree' | 'files', number>

export interface Amount {
  bytes: number
  inodes: number
}

export type Need =
  /** The disk is close to an eviction threshold. */
  | { kind: 'shortage' }
  /** An image of a replicated volume is created, grows, or returns from the trash. */
  | { kind: 'volume'; bytes: number }
  /** Container images for a failover are pulled only while the disk is less full than this. */
  | { kind: 'prefetch'; maxUsedPercent: number }

const marginShare = 0.05

/** How much has to be freed to stay ahead of the eviction thresholds. */
export function shortage(disk: DiskSpace, thresholds: readonly Threshold[]): Amount {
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
