import { lstat, mkdtemp, readdir, rename, rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import { below, readAttributes, writeMetadata } from '../convert/file-metadata.ts'
import type { HeldVolume } from '../holder/plugin.ts'
import type { BackupSource, ReportProgress, RestoreBackup } from './fill/fills.ts'

/** Resolves to false, without any data, if an administrator has chosen another backup meanwhile. */
export async function fillFromBackup(
  held: HeldVolume,
  source: BackupSource,
  restore: RestoreBackup,
  progress: ReportProgress,
  stopped: AbortSignal,
): Promise<boolean> {
  const replaced = new AbortController()
  const signal = AbortSignal.any([stopped, replaced.signal])
  const isReplaced = () => !Bun.deepEquals(held.volume.spec.source, source)
  const report: ReportProgress = (...step) => (isReplaced() ? replaced.abort() : progress(...step))
  try {
    await held.image.createData(async (directory) => {
      const target = await mkdtemp(join(directory, '.restore-'))
      await moveUp(await restore(source, target, report, signal), target, directory)
    })
  } catch (error) {
    if (!isReplaced()) throw error
  }
  if (isReplaced() && held.image.hasData()) await held.image.deleteData()
  return held.image.hasData()
}

/** restic restores the owner and mode of a volume's top folder only if it creates that folder. */
async function moveUp(folder: string, parent: string, directory: string): Promise<void> {
  const [from, to] = [Buffer.from(folder), Buffer.from(directory)]
  const [stats, attributes] = [await lstat(from, { bigint: true }), readAttributes(from)]
  for (const name of await readdir(from, { encoding: 'buffer' })) await rename(below(from, name), below(to, name))
  for (const empty of [folder, parent]) await rmdir(empty)
  await writeMetadata(to, stats, attributes)
}
