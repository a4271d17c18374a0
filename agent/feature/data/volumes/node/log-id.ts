import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writePrivateFile } from '../../../../../mesh/identity/private-file.ts'

/**
 * A random ID that is deleted together with the node's log. A node whose disk went back in time must discard its log, so an image
 * that has recorded another ID may have gone back too.
 */
export async function logIdOf(logDirectory: string): Promise<string> {
  const path = join(logDirectory, 'volume-log-id')
  const stored = await readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
  })
  if (stored) return stored
  const id = crypto.randomUUID()
  await writePrivateFile(path, id)
  return id
}
