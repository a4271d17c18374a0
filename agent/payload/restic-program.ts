import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { unpackOnce } from './unpack-once.ts'

/** A nested archive in the payload, so that a node that backs up no volumes never unpacks restic. */
export const resticArchive = 'restic.tar.zst'

/** Unpacks restic into `directory`, and returns the program's path. */
export async function unpackRestic(payload: { path(name: string): string }, directory: string): Promise<string> {
  const path = payload.path(resticArchive)
  if (!existsSync(path)) throw new Error('this executable was built for the demo, without restic; use scripts/build')
  await unpackOnce(path, directory)
  return join(directory, 'bin/restic')
}
