import { lstat, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { RateLimit } from '../../../../../../mesh/concurrency/rate-limit.ts'
import { flushFilesystem } from '../../../../../../mesh/program/program.ts'
import { OwnDirectory } from '../../../../../../mesh/removal/own-directory.ts'
import type { ReportProgress } from '../model/backup.ts'
import { pacedReads, type RepositoryFiles } from '../restic/files.ts'
import { salvage } from '../restic/repair.ts'
import { type Restic, ResticError } from '../restic/restic.ts'

export interface Download {
  /** An empty directory. */
  target: string
  limit: RateLimit
  progress: ReportProgress
  signal: AbortSignal
}

export interface Downloaded {
  /** The folder in the target that has the volume's data. */
  folder: string
  /** What a partial restore has left out: the number of files and directories, and the first of their paths. */
  leftOut?: { count: number; paths: string[] }
}

const maxNamed = 100

/** Restores a backup durably. A partial restore leaves out each file that is not whole. */
export async function download(
  restic: Restic,
  backup: { id: string; files: RepositoryFiles; isPartial?: boolean },
  { target, limit, progress, signal }: Download,
): Promise<Downloaded> {
  const paced = pacedReads(backup.files, limit, signal)
  const { files, id, damaged } = backup.isPartial
    ? await salvage(restic, paced, backup.id)
    : { files: paced, id: backup.id, damaged: [] }
  const failed = new Set<string>()
  await restic
    .run(files, ['restore', '--no-lock', '--sparse', '--target=/', id], {
      // An edge node writes its own backups, so a backup's content is not trusted.
      root: target,
      signal,
      progress: (done, total) => progress('restoring', done, total),
      onFailedItem: (path) => failed.add(path),
    })
    .catch((error) => {
      // restic prints its summary only if it has tried every file.
      const isFinished = error instanceof ResticError && error.output.includes('"summary"')
      if (!backup.isPartial || !isFinished || failed.size === 0) throw error
    })
  const [folder, ...others] = (await readdir(target)).map((name) => join(target, name))
  if (!folder || others.length > 0 || !(await lstat(folder)).isDirectory())
    throw new Error('this is not a backup of a volume')
  const paths = await withHardLinks(target, [...damaged, ...failed])
  for (const path of paths) await removeDamaged(target, path, failed.has(path))
  // restic does not flush, and a power cut must not leave a volume with empty files.
  await flushFilesystem(target)
  const named = paths.slice(0, maxNamed).map((path) => path.replace(/^\/[^/]*\/?/, '') || '.')
  return { folder, leftOut: paths.length > 0 ? { count: paths.length, paths: named } : undefined }
}

/** Adds the other names of these files, and sorts them. restic reports a failure only for a file's first name. */
async function withHardLinks(target: string, paths: readonly string[]): Promise<string[]> {
  const all = new Set(paths)
  const inodes = new Set<bigint>()
  // `removeDamaged` handles a path that is missing.
  const statsOf = (path: string) => lstat(join(target, path), { bigint: true }).catch(() => undefined)
  for (const path of all) {
    const stats = await statsOf(path)
    if (stats?.isFile() && stats.nlink > 1n) inodes.add(stats.ino)
  }
  if (inodes.size > 0) {
    for await (const path of new Bun.Glob('**').scan({ cwd: target, dot: true, followSymlinks: false })) {
      const stats = await statsOf(path)
      if (stats && inodes.has(stats.ino)) all.add(`/${path}`)
    }
  }
  return [...all].sort()
}

/** A directory stays: it is either empty, or has intact files. */
async function removeDamaged(target: string, path: string, hasFailed: boolean): Promise<void> {
  const stats = await lstat(join(target, path)).catch(({ code }) => {
    // restic does not create a file without any readable chunk. A name that is not UTF-8 may exist under other bytes.
    if (hasFailed && code === 'ENOENT' && !path.includes('\ufffd')) return undefined
    throw new Error(`the damaged file ${JSON.stringify(path)} cannot be left out: choose another backup with --id`)
  })
  if (stats && !stats.isDirectory()) await new OwnDirectory(target).remove(join(target, path))
}
