/** What each operation asks of a volume's inventory. Failover is in failover.ts. */
import type { PlaceVersion } from '../shared/place.ts'
import type { Need } from './choice.ts'
import { isBeforeLineage } from './lineage.ts'

export interface Restore {
  /** A person has asked for it, and so accepts that data stays behind which was set aside or deleted earlier. */
  isRequested: boolean
  /** The volume's node, if that person has declared it lost. */
  lostNode?: string | undefined
}

/** A volume has lost its data. The backup is used only if nothing else may be newer. */
export function restoreNeed({ isRequested, lostNode }: Restore): Need {
  return {
    accepts: ({ kind }) => kind === 'backup',
    leaves: (place) =>
      !(lostNode !== undefined && place.node === lostNode) &&
      !(isRequested && (place.kind === 'diverged' || place.kind === 'trash')),
  }
}

/**
 * A primary is about to serve its image. Normally only a copy of the same epoch can be ahead of it, because a promotion has given
 * up the others. An unchecked image may be from any earlier time, so every holder has to be heard.
 */
export function startNeed(epoch: number, isUnchecked: boolean, own: PlaceVersion | undefined): Need {
  return {
    accepts: ({ kind }) => kind === 'image',
    leaves({ kind, state, version }) {
      if (state === 'absent' || state === 'unread') return isUnchecked && (own !== undefined || state === 'absent')
      // Its node is about to add itself to the Volume, and then reports its version.
      if (kind === 'orphan') return isUnchecked && own !== undefined
      if (kind !== 'copy' || !own) return false
      if (version && own.lineage && isBeforeLineage(own.lineage, version)) return false
      return isUnchecked || version?.epoch === epoch
    },
  }
}

/** A node's folder is about to be copied into a new image. */
export function conversionNeed(node: string): Need {
  return {
    accepts: (place) => place.kind === 'folder' && place.node === node,
    leaves: ({ kind }) => kind === 'orphan' || kind === 'image',
  }
}

/** A node is about to give its data up, because it is removed or no longer a holder. */
export function departureNeed(node: string): Need {
  return {
    accepts: (place) => place.node !== node && ['image', 'mirror', 'copy'].includes(place.kind),
    leaves: (place) => place.node === node,
    isVerified: true,
  }
}
