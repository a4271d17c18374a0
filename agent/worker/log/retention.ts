/** Decides which kept log files are deleted. Pure. */

export const retentionMs = 7 * 24 * 3_600_000
/** Limits the inodes, and the memory of the index. */
export const maxKeptFiles = 5000

/** The space for kept logs: 5% of the disk, and at most 2 GiB. */
export const shareOfDisk = (capacityBytes: number): number => Math.min(capacityBytes * 0.05, 2 * 2 ** 30)

export interface StoredFile {
  namespace: string
  diskBytes: number
  keptMs: number
}

/** The files beyond the share, and beyond the number of files. */
export function excessFiles<File extends StoredFile>(files: readonly File[], shareBytes: number): File[] {
  const usedBytes = files.reduce((sum, { diskBytes }) => sum + diskBytes, 0)
  const forSpace = filesToFree(files, usedBytes - shareBytes)
  const chosen = new Set(forSpace)
  const rest = files.filter((file) => !chosen.has(file))
  return [...forSpace, ...filesToFree(rest, rest.length - maxKeptFiles, () => 1)]
}

/** Always takes the oldest file of the namespace that has the most, so that a noisy namespace displaces only itself. */
export function filesToFree<File extends StoredFile>(
  files: readonly File[],
  needed: number,
  amountOf = (file: File): number => file.diskBytes,
): File[] {
  if (needed <= 0) return []
  const namespaces = [...Map.groupBy(files, ({ namespace }) => namespace).values()].map((own) => ({
    newestFirst: own.sort((a, b) => a.keptMs - b.keptMs).reverse(),
    amount: own.reduce((sum, file) => sum + amountOf(file), 0),
  }))
  const chosen: File[] = []
  for (let freed = 0; freed < needed && chosen.length < files.length;) {
    const largest = namespaces.reduce((a, b) => (b.amount > a.amount || a.newestFirst.length === 0 ? b : a))
    const file = largest.newestFirst.pop()!
    largest.amount -= amountOf(file)
    freed += amountOf(file)
    chosen.push(file)
  }
  return chosen
}
