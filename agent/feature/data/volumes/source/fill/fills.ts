import type { VolumeSource } from '../../../../../../api/object/volume-kind.ts'
import type { HolderContext } from '../../holder/plugin.ts'

export type ReportProgress = (step: string, doneBytes?: number, totalBytes?: number) => void

export interface FillProgress {
  step: string
  doneBytes?: number
  totalBytes?: number
}

export type BackupSource = Extract<VolumeSource, { kind: 'backup' }>

/** Restores a backup into an empty directory, and returns the one folder in it that has the data. */
export type RestoreBackup = (
  source: BackupSource,
  target: string,
  progress: ReportProgress,
  signal: AbortSignal,
) => Promise<string>

/** What the holder's plug-in, which fills new volumes, shares with the commands and the backups. */
export class Fills {
  /** Set once the cluster has a Volume. */
  holder: HolderContext | undefined
  readonly holderStarted = Promise.withResolvers<void>()
  /** The backups start after the holder. */
  readonly restoreBackup = Promise.withResolvers<RestoreBackup>()
  /** The commands that wait for a volume. They get its progress, and each failed attempt. */
  readonly followers = new Set<{ volume: string; progress: ReportProgress; failed(error: Error): void }>()

  /** @param trashFolder moves the folder of a converted PV to the trash */
  constructor(readonly trashFolder: (volume: string) => Promise<unknown>) {}

  report(volume: string, ...progress: Parameters<ReportProgress>): void {
    for (const follower of this.followers) if (follower.volume === volume) follower.progress(...progress)
  }

  fail(volume: string, error: Error): void {
    for (const follower of this.followers) if (follower.volume === volume) follower.failed(error)
  }
}
