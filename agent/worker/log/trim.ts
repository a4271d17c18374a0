/** Chooses the logs to delete when their file system is nearly full. Pure. */

export interface LogFile {
  namespace: string
  sizeBytes: number
  /** A container still writes to it. */
  isCurrent: boolean
  modifiedMs: number
}

/** Deleting a smaller current file would gain little, and lose all of a container's log. */
const minCurrentBytes = 2 ** 20

/**
 * Takes from the namespace with the most logs: its rotated files by age, and then its current files by size. Chooses
 * nothing if something other than logs has filled the file system.
 */
export function logsToTrim<File extends LogFile>(files: readonly File[], neededBytes: number): File[] {
  const deletable = files
    .filter(({ isCurrent, sizeBytes }) => !isCurrent || sizeBytes >= minCurrentBytes)
    .sort((a, b) => {
      if (a.isCurrent !== b.isCurrent) return a.isCurrent ? 1 : -1
      return a.isCurrent ? b.sizeBytes - a.sizeBytes : a.modifiedMs - b.modifiedMs
    })
  const sizeOf = (some: readonly File[]) => some.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  if (sizeOf(deletable) < neededBytes / 2) return []
  const namespaces = [...Map.groupBy(deletable, ({ namespace }) => namespace).values()]
  const chosen: File[] = []
  while (sizeOf(chosen) < neededBytes && chosen.length < deletable.length)
    chosen.push(namespaces.sort((a, b) => sizeOf(b) - sizeOf(a) || b.length - a.length)[0]!.shift()!)
  return chosen
}
