import { lstat, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { RateLimit } from '../../../../mesh/concurrency/rate-limit.ts'
import type { ReportProgress } from './model/backup.ts'
import type { RepositoryFiles } from './restic/files.ts'
import type { Restic } from './restic/restic.ts'

export interface Download {
  /** An empty directory. */
  target: string
  limit: RateLimit
  progress: ReportProgress
  signal: AbortSignal
}

/** Restores a backup durably, and returns the folder in the target that has the volume's data. */
export async function download(
  restic: Restic,
  { id, files }: { id: string; files: RepositoryFiles },
  { target, limit, progress, signal }: Download,
): Promise<string> {
  const paced: RepositoryFiles = {
    ...files,
    async read(file, range) {
      const content = await files.read(file, range)
      for await (const _ of limit.paced(content)) signal.throwIfAborted()
      return content
    },
  }
  await restic.run(paced, ['restore', '--no-lock', '--sparse', `--target=${target}`, id], {
    signal,
    progress: (done, total) => progress('restoring', done, total),
  })
  const [folder, ...others] = (await readdir(target)).map((name) => join(target, name))
  if (!folder || others.length > 0 || !(await lstat(folder)).isDirectory())
    throw new Error('this is not a backup of a volume')
  // restic does not flush, and a power cut must not leave a volume with empty files.
  if ((await Bun.spawn(['sync', '-f', target]).exited) !== 0)
    throw new Error(`${target} cannot be flushed: check its disk`)
  return folder
}
