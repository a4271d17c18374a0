import { createReadStream, existsSync, statSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { writeAtomically } from '../../../mesh/file/atomic-file.ts'
import { otherWriters } from './other-writers.ts'

async function hasSameContent(first: string, second: string): Promise<boolean> {
  const [one, other] = [Bun.file(first), Bun.file(second)]
  return one.size === other.size && Buffer.compare(await one.bytes(), await other.bytes()) === 0
}

/**
 * The executable for the unit. Root must not run a user's file at every boot, so after `sudo ./skein install` that is
 * a copy at `target`. No other file is replaced. npm upgrades its file in place, and a token file is found beside the executable.
 */
export async function serviceExecutable(running: string, target = '/usr/local/bin/skein'): Promise<string> {
  const mustStay = running.includes('/node_modules/') || existsSync(join(dirname(running), 'skein.token'))
  if (mustStay || otherWriters(running) === undefined || !existsSync(dirname(target))) return running
  if (existsSync(target)) return (await hasSameContent(running, target)) ? target : running
  const fill = async (file: FileHandle): Promise<void> => {
    for await (const chunk of createReadStream(running, { highWaterMark: 1024 * 1024 })) await file.writeFile(chunk)
  }
  // A packed executable contains a token, so it must stay private.
  await writeAtomically(target, fill, { mode: statSync(running).mode & 0o755 })
  return target
}
