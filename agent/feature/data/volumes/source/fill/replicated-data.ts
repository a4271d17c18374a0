import type { ReplicatedVolume } from '../../../../../../api/object/volume-kind.ts'
import type { FolderOwner } from '../../../../../worker/volume/local-path/folder-owner.ts'
import type { SourceContext } from './context.ts'
import type { BackupSource, ReportProgress, RestoreBackup } from './fills.ts'
import { temporaryFolder } from './temporary-snapshot.ts'

/** What backups and restores need of the copied and mirrored volumes of this node. Volumes are named like their PVs. */
export interface ReplicatedData {
  /** Resolves when this node knows its images, which is never in a cluster without such volumes. */
  started: Promise<void>
  /** Whether this node is known to have no image of the volume. */
  lacksImage(volume: string): boolean
  /** The Volume, or this node's later knowledge of it: in a site that is cut off, only the site's log has a failover. */
  latest(volume: ReplicatedVolume | undefined): ReplicatedVolume | undefined
  /** A folder that is named after the volume. The signal asks its reader to stop. */
  snapshot(volume: string): Promise<AsyncDisposable & { path: string; signal: AbortSignal }>
  serveBackups(restore: RestoreBackup): void
  /** Returns the new volume. */
  createClaim(claim: FolderOwner, source: BackupSource): Promise<string>
  /**
   * For a lost volume of any class. Throws with advice while any place may have newer data than a backup.
   * @param isRequested by a person, which gives up the volume's node if that is not a member
   * @param emptyEdge the volume's edge node, if it has just reported that it lacks the folder
   */
  checkRestore(volume: string, isRequested: boolean, emptyEdge?: string): Promise<unknown>
  /** Makes this node the primary of a volume that has lost all its data. Throws like `checkRestore`. */
  refill(volume: string, source: BackupSource, leastSize?: string, isRequested?: boolean): Promise<void>
  /** Rejects when an attempt fails. The node keeps trying. */
  untilFilled(volume: string, progress: ReportProgress, signal: AbortSignal): Promise<void>
}

export function replicatedData(context: SourceContext): ReplicatedData {
  const { fills } = context
  return {
    started: fills.holderStarted.promise,
    lacksImage: (volume) => fills.holder !== undefined && !fills.holder.images.get(volume),
    latest(volume) {
      const held = volume && fills.holder?.held(volume.metadata!.name!)?.volume
      return held && held.status.epoch > (volume.status?.epoch ?? 0) ? held : volume
    },
    snapshot: (volume) => temporaryFolder(fills.holder?.held(volume), volume),
    serveBackups: fills.restoreBackup.resolve,
    createClaim: async (claim, source) => (await import('./new-volume.ts')).createClaim(context, claim, source),
    checkRestore: async (...request) => (await import('./inventory.ts')).checkRestore(context, ...request),
    refill: async (...request) => (await import('./refill.ts')).refill(context, ...request),
    async untilFilled(volume, progress, signal) {
      const { followFill } = await import('./follow.ts')
      for await (const { step, doneBytes, totalBytes } of followFill(context, volume, signal))
        progress(step, doneBytes, totalBytes)
    },
  }
}
