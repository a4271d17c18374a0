import { lstat, readdir, readlink } from 'node:fs/promises'

/** Those of the paths that a process has open for writing, each with its pid. `fs.watch` does not report when a file is closed. */
export async function writersOf(paths: ReadonlySet<string>): Promise<Map<string, string>> {
  const writers = new Map<string, string>()
  if (paths.size === 0) return writers
  for (const pid of (await readdir('/proc')).filter((name) => /^\d+$/.test(name))) {
    // Processes and descriptors disappear during the search, so errors are ignored.
    const descriptors = await readdir(`/proc/${pid}/fd`).catch(() => [])
    await Promise.allSettled(
      descriptors.map(async (descriptor) => {
        const link = `/proc/${pid}/fd/${descriptor}`
        const path = await readlink(link)
        // The link's mode shows the access mode of the descriptor.
        if (paths.has(path) && (await lstat(link)).mode & 0o200) writers.set(path, pid)
      }),
    )
  }
  return writers
}
