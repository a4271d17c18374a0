import { constants } from 'node:fs'
import { open } from 'node:fs/promises'
import { writePrivateFile } from '../../../../../mesh/identity/private-file.ts'

/**
 * Replaces a file atomically, and then overwrites its previous content. A removed slot or share that stayed in a free
 * block would still unlock the disk.
 */
export async function replaceAndErase(path: string, text: string): Promise<void> {
  // A missing or damaged file must still be replaced.
  await using previous = await open(path, constants.O_WRONLY | constants.O_NOFOLLOW).catch(() => undefined)
  await writePrivateFile(path, text)
  if (previous === undefined) return
  const { size, nlink } = await previous.stat()
  // Another hard link is somebody's backup.
  if (nlink > 0) return
  await previous.writeFile(Buffer.alloc(size))
  await previous.sync()
}
