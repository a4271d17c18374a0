import { constants } from 'node:fs'
import { type FileHandle, open, readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { syncDirectory, writeAtomically } from '../../file/atomic-file.ts'
import { createPrivateDirectory, removeDurably } from '../../identity/private-file.ts'
import { journalSuffix, readContents } from '../file-format.ts'
import type { BranchDisk } from '../options.ts'

const { O_APPEND, O_CREAT, O_NOFOLLOW, O_RDONLY, O_WRONLY } = constants

/** The directory is created at the first write. Only its owner can read it, because the files hold Secrets. */
export function fileDisk(directory: string): BranchDisk {
  async function create(): Promise<void> {
    await createPrivateDirectory(directory)
    await syncDirectory(dirname(directory))
  }
  return {
    async list() {
      try {
        await syncDirectory(directory)
        return await readdir(directory)
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'ENOENT') return []
        throw error
      }
    },
    read: (name) =>
      withFile(join(directory, name), O_RDONLY, async (file) => {
        // A process that was killed may have left bytes that are not durable yet.
        await file.datasync()
        return file.readFile()
      }),
    async append(name, offset, bytes) {
      if (offset === 0) await create()
      await withFile(join(directory, name), O_WRONLY | O_APPEND | (offset === 0 ? O_CREAT : 0), async (file) => {
        await file.truncate(offset)
        await file.appendFile(bytes)
        await file.datasync()
      })
      if (offset === 0) await syncDirectory(directory)
    },
    async replace(name, chunks) {
      await create()
      await writeAtomically(join(directory, name), async (file) => {
        for (const chunk of chunks) await file.writeFile(chunk)
      })
    },
    remove: (name) => removeDurably(join(directory, name)),
  }
}

/** The records that this node has not seen merged. Needs no running node, and changes nothing. */
export async function countUnmergedRecords(directory: string): Promise<number> {
  const disk = fileDisk(directory)
  let count = 0
  for (const name of await disk.list()) {
    if (name.endsWith(journalSuffix)) count += (await readContents(disk, name)).items.length
  }
  return count
}

async function withFile<T>(path: string, flags: number, use: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await open(path, flags | O_NOFOLLOW, 0o600)
  return use(file).finally(() => file.close())
}
