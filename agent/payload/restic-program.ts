import { existsSync } from 'node:fs'
import { mkdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { OwnDirectory } from '../../mesh/removal/own-directory.ts'
import { unpackArchive } from './unpack.ts'

/** A nested archive in the payload, so that a node that backs up no volumes never unpacks restic. */
export const resticArchive = 'restic.tar.zst'

/** Unpacks restic into `directory`, replacing its contents, and returns the program's path. */
export async function unpackRestic(payload: { path(name: string): string }, directory: string): Promise<string> {
  const path = payload.path(resticArchive)
  if (!existsSync(path)) throw new Error('this executable was built for the demo, without restic; use scripts/build')
  await new OwnDirectory(dirname(directory)).remove(directory)
  await mkdir(directory, { mode: 0o700 })
  await unpackArchive({ path, offsetBytes: 0, sizeBytes: (await stat(path)).size }, directory)
  return join(directory, 'bin/restic')
}
