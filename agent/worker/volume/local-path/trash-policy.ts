/** What the trash records about a deleted volume, and when it gives the volume up. Pure. */

import type { FolderOwner } from './folder-owner.ts'

export const retentionMs = 7 * 24 * 3_600_000

export interface VolumeOrigin {
  /** The name of the PV and of its folder. */
  volume: string
  volumeUid?: string
  owner?: FolderOwner
  claimUid?: string
  /** Absent if the PVC's namespace was already gone. */
  namespaceUid?: string
}

export interface TrashedVolume extends VolumeOrigin {
  /** The volume's name, with a suffix if the trash already had a volume of that name. */
  id: string
  /** RFC 3339. It is only displayed. */
  deletedAt?: string
  /** How much longer the node has to run before the volume expires. */
  remainingMs: number
}

export const purgeReasons = {
  expired: 'it was kept for 7 days',
  command: 'an administrator purged it',
}

export type PurgeReason = keyof typeof purgeReasons
