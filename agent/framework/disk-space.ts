import { statfs } from 'node:fs/promises'

/** A node's first start unpacks 100 MB, and writes its log and state beside it. */
const neededBytes = 256 * 1024 * 1024

/** Rejects if the disk is too small for a new node. Call it before creating or joining a cluster. */
export async function assertFreeSpace(directory: string): Promise<void> {
  const { bavail, bsize } = await statfs(directory)
  const free = bavail * bsize
  if (free >= neededBytes) return
  const inMb = (bytes: number) => `${Math.floor(bytes / 1e6)} MB`
  throw new Error(
    `${inMb(free)} are free at ${directory}, and a new node needs ${inMb(neededBytes)}: free some space, or choose another disk with --data-dir`,
  )
}

/** Names a full disk in the error of a failed start. SQLite reports it as "disk I/O error", which suggests broken hardware. */
export async function noteFullDisk(error: unknown, directory: string): Promise<void> {
  const disk = await statfs(directory).catch(() => undefined)
  if (!(error instanceof Error) || !disk || disk.bavail * disk.bsize >= 1e6) return
  // The message of a DOMException has no setter.
  Object.defineProperty(error, 'message', {
    value: `${error.message}; the disk of ${directory} is full: free some space`,
  })
}
