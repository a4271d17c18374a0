import { closeSync, existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { openTreeWithoutLinks } from '../../../../../worker/host/mount.ts'
import type { ReplicatedData } from '../../../volumes/index.ts'
import type { ReportProgress } from '../model/backup.ts'
import type { RepositoryFiles } from '../restic/files.ts'
import { backUpFolder, unconfirmedTag } from '../restic/snapshots.ts'
import { baseFlag, type Captured, type CaptureJob, type CaptureOptions, clearSpool, openSpool } from './capture.ts'
import { Quiescence } from './quiescence.ts'

/** Makes one backup of a copied or mirrored volume. Its snapshot is atomic, so no pod is frozen. */
export async function captureSnapshot(
  options: CaptureOptions & { replicatedData: ReplicatedData },
  volume: CaptureJob & { isUnconfirmed?: boolean },
  files: RepositoryFiles,
  progress: ReportProgress,
): Promise<Captured> {
  const { restic, clock, users, replicatedData, directory, signal } = options
  const pods = new Quiescence(options, () => users.of(volume.namespace, volume.claimName))
  progress('taking a snapshot')
  await using snapshot = await pods.withHooks(() => replicatedData.snapshot(volume.name))
  const spool = await openSpool(directory, volume.namespace, files)
  const tree = openTreeWithoutLinks(dirname(snapshot.path))
  try {
    const { id, isIncomplete, ...facts } = await backUpFolder(restic, spool, {
      tree,
      folder: volume.name,
      nowMs: clock.nowMs(),
      flags: [`--tag=${volume.isUnconfirmed ? unconfirmedTag : 'consistent'},${volume.tags}`, baseFlag(volume.baseId)],
      signal: snapshot.signal,
      progress: (done, total) => progress('copying', done, total),
    })
    if (isIncomplete && !existsSync(snapshot.path)) throw new Error('the volume was closed during its backup')
    const consistency = isIncomplete ? 'inconsistent' : 'consistent'
    if (isIncomplete) await restic.run(spool, ['tag', `--set=${consistency},${volume.tags}`, id])
    await spool.flush(() => {}, signal)
    return { backup: { ...facts, consistency, uploadedBytes: spool.uploadedBytes, frozenMs: 0 }, problem: pods.problem }
  } finally {
    closeSync(tree)
    await clearSpool(directory, volume.namespace)
  }
}
