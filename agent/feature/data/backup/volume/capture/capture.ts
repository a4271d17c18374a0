import { closeSync } from 'node:fs'
import { mkdir, realpath, stat, statfs } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { Clock } from '../../../../../../mesh/clock/clock.ts'
import { OwnDirectory } from '../../../../../../mesh/removal/own-directory.ts'
import { openTreeWithoutLinks } from '../../../../../worker/host/mount.ts'
import type { VolumeUsers } from '../../../../../worker/volume-users.ts'
import type { LocalVolume } from '../../shared/volume.ts'
import type { Consistency, ReportProgress } from '../model/backup.ts'
import type { Outcome } from '../model/rpc.ts'
import type { RepositoryFiles } from '../restic/files.ts'
import type { Restic } from '../restic/restic.ts'
import { backUpFolder } from '../restic/snapshots.ts'
import { markBusyFiles } from './busy-files.ts'
import type { Exec } from './hooks.ts'
import { Quiescence } from './quiescence.ts'
import { Spool } from './spool.ts'

export interface CaptureOptions {
  restic: Restic
  users: VolumeUsers
  exec: Exec
  /** Holds the `Release` file, and a spool for each namespace, which runs one capture at a time. */
  directory: string
  clock: Pick<Clock, 'nowMs'>
  signal: AbortSignal
}

/** What to back up, and how to label it. It is also sent to edge nodes: fields are only added. */
export interface CaptureJob extends Pick<LocalVolume, 'name' | 'namespace' | 'claimName' | 'path' | 'isBindMount'> {
  /** See `tagsOf`. */
  tags: string
  /** A whole backup in the same repository, whose unchanged files are not read again. */
  baseId?: string
  /** The generations of the PV's last stored backup and of this backup. `request` is unique to a person's command. */
  order?: { stored: number; next: number; request?: string }
}

/** Without a base, restic would choose one by its time, even one that lacks data. */
export const baseFlag = (baseId: string | undefined): string => (baseId ? `--parent=${baseId}` : '--force')

/** With a `problem`, the backup is stored but a post-backup command has failed. */
export type Captured = Required<Pick<Outcome, 'backup'>> & Pick<Outcome, 'problem'>

const maxSpoolBytes = 2 * 1024 ** 3

/** Makes one backup of a volume. DESIGN.md explains the two passes. */
export async function capture(
  options: CaptureOptions,
  volume: CaptureJob,
  files: RepositoryFiles,
  progress: ReportProgress,
): Promise<Captured> {
  const { restic, directory, clock, signal } = options
  const path = await realpath(volume.path)
  const spool = await openSpool(directory, volume.namespace, files)
  const usersNow = () => options.users.of(volume.namespace, volume.claimName, volume.isBindMount ? path : undefined)
  const tree = openTreeWithoutLinks(dirname(path), basename(path))
  const pass = (step: string, flags: string[]) => {
    progress(step)
    return backUpFolder(restic, spool, {
      tree,
      folder: basename(path),
      nowMs: clock.nowMs(),
      flags,
      progress: (done, total) => progress(step, done, total),
    })
  }
  try {
    // File timestamps are coarse, and a write may have begun earlier.
    const sinceMs = Date.now() - 10_000
    const first = new Quiescence(options, usersNow).disturbsPods
      ? await pass('copying', [baseFlag(volume.baseId)])
      : undefined
    for (const { freezer } of usersNow()) await markBusyFiles(dirname(freezer), (await stat(path)).dev, sinceMs)
    const { bavail, bsize } = await statfs(directory)
    if (first) spool.holdData(Math.min(maxSpoolBytes, (bavail * bsize) / 8))
    const pods = new Quiescence(options, usersNow)
    spool.beforeReading = () => pods.freeze()
    spool.afterReading = () => pods.thaw()
    const flags = [`--tag=${pods.expected},${volume.tags}`, baseFlag(first?.id ?? volume.baseId)]
    const { id, isIncomplete, ...facts } = await pods.withHooks(() =>
      pass(first ? 'copying changes' : 'copying', flags),
    )
    const consistency: Consistency = isIncomplete ? 'inconsistent' : pods.achieved
    if (first) await spool.remove(`snapshots/${first.id}`)
    if (consistency !== pods.expected) await restic.run(spool, ['tag', `--set=${consistency},${volume.tags}`, id])
    await spool.flush((done, total) => progress('uploading changes', done, total), signal)
    return {
      backup: { ...facts, consistency, uploadedBytes: spool.uploadedBytes, frozenMs: pods.frozenMs },
      problem: pods.problem,
    }
  } finally {
    closeSync(tree)
    await clearSpool(directory, volume.namespace)
  }
}

export const clearSpool = (directory: string, namespace: string): Promise<void> =>
  new OwnDirectory(directory).remove(join(directory, 'spool', namespace))

export async function openSpool(directory: string, namespace: string, files: RepositoryFiles): Promise<Spool> {
  await clearSpool(directory, namespace)
  await mkdir(join(directory, 'spool', namespace), { recursive: true })
  return new Spool(files, join(directory, 'spool', namespace))
}
