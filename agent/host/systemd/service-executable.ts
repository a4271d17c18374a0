import { existsSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { dirname } from 'node:path'
import { writeAtomically } from '../../../mesh/file/atomic-file.ts'
import { withoutToken } from '../../payload/packed-token.ts'
import { otherWriters } from './other-writers.ts'

async function checksumOf(executable: string): Promise<string> {
  const hash = new Bun.CryptoHasher('sha256')
  for await (const chunk of withoutToken(executable)) hash.update(chunk)
  return hash.digest('hex')
}

/**
 * The executable for the unit. Root must not run a user's file at every boot, so after `sudo ./skein install` that is
 * a copy at `target`, without a packed token. No other file is replaced. npm upgrades its file in place.
 */
export async function serviceExecutable(running: string, target = '/usr/local/bin/skein'): Promise<string> {
  const mustStay = running.includes('/node_modules/')
  if (mustStay || otherWriters(running) === undefined || !existsSync(dirname(target))) return running
  if (existsSync(target)) return (await checksumOf(running)) === (await checksumOf(target)) ? target : running
  const fill = async (file: FileHandle): Promise<void> => {
    for await (const chunk of withoutToken(running)) await file.writeFile(chunk)
  }
  await writeAtomically(target, fill, { mode: 0o755 })
  return target
}
