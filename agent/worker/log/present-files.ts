import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { describeLogFile, type LogFile, openLogFile } from './log-file.ts'
import type { PodRecord } from './pod-record.ts'

const maxListings = 3

/** The current and rotated files in a pod's log directory. What cannot be listed was removed meanwhile. */
export async function logPathsIn(folder: string): Promise<string[]> {
  const paths: string[] = []
  for (const container of await readdir(folder, { withFileTypes: true }).catch(() => [])) {
    const names = container.isDirectory() ? await readdir(join(folder, container.name)).catch(() => []) : []
    paths.push(...names.map((name) => join(folder, container.name, name)))
  }
  return paths.sort()
}

/** Describes those files. A rotation would hide a file from one listing, so it lists them until their names are stable. */
export async function presentFiles(folder: string, podUid: string, pod: PodRecord): Promise<LogFile[]> {
  let paths = await logPathsIn(folder)
  for (let listing = 1; ; listing++) {
    const files: LogFile[] = []
    for (const path of paths) {
      await using handle = await openLogFile(path).catch(() => undefined)
      const file = handle && (await describeLogFile(handle, path, podUid, pod))
      if (file) files.push(file)
    }
    const before = paths
    paths = await logPathsIn(folder)
    if (listing === maxListings || Bun.deepEquals(paths, before)) return files
  }
}
