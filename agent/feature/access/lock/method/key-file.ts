import { randomBytes } from 'node:crypto'
import { existsSync, statfsSync, statSync } from 'node:fs'
import { open, readFile, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { syncDirectory } from '../../../../../mesh/file/atomic-file.ts'
import { recoveryKeysIn } from '../../../../../mesh/identity/recovery-key.ts'

const [minBytes, maxBytes] = [32, 4096]
const tmpfsMagic = 0x01021994

/** The mode is not checked, because the FAT of a USB stick has none. */
export async function readKeyFile(path: string): Promise<Buffer> {
  const stats = await stat(path).catch(() => undefined)
  if (stats === undefined) throw new Error(`${path} is missing: mount the device that holds it`)
  if (!stats.isFile() || stats.size < minBytes || stats.size > maxBytes)
    throw new Error(`${path} is not a key file: name a new file, or one with ${minBytes} to ${maxBytes} random bytes`)
  return readFile(path)
}

/** Creates the file unless it exists. Refuses the file systems of the directories that it is meant to protect. */
export async function prepareKeyFile(path: string, directories: readonly string[], systemRoot = '/'): Promise<void> {
  const folder = dirname(path)
  if (!existsSync(folder)) throw new Error(`${folder} does not exist: mount the device for the key file`)
  const { dev } = statSync(existsSync(path) ? path : folder)
  const beside = directories.find((directory) => statSync(directory, { throwIfNoEntry: false })?.dev === dev)
  if (beside !== undefined)
    throw new Error(`${path} is on the same file system as ${beside}: put the key file on a removable device`)
  if (existsSync(path)) {
    if (recoveryKeysIn((await readKeyFile(path)).toString()).length === 0) return
    throw new Error(`${path} is a recovery key, which unlocks every node and backup: give --key-file a new file`)
  }
  if (dev === statSync(systemRoot).dev)
    throw new Error(`${path} would be on the system disk, which a thief gets too: mount the device for the key file`)
  if (statfsSync(folder).type === tmpfsMagic)
    throw new Error(`${path} would be lost at the next boot: put the key file on a removable device`)
  await using file = await open(path, 'wx', 0o400)
  await file.writeFile(`${randomBytes(32).toString('hex')}\n`)
  await file.sync()
  await syncDirectory(folder)
}
