/** Replaces files through a temporary file and a rename, so that readers see either the old or the new content. */
import { renameSync, rmSync, writeFileSync } from 'node:fs'
import { type FileHandle, open, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { KeyedMutex } from '../concurrency/keyed-mutex.ts'
import { isWindows } from './platform.ts'

export interface AtomicOptions {
  /**
   * What a power cut leaves. Each sync is a write to flash, so choose the least that suffices.
   * - `all` (default): the new content. Syncs the file and its directory.
   * - `content`: the old or the new content. Syncs the file.
   * - `none`: possibly a damaged file, which the reader must tolerate.
   */
  sync?: 'all' | 'content' | 'none'
  /** Applied regardless of the umask. By default only the owner has access. */
  mode?: number
  owner?: { uid: number; gid: number }
  /** `PATH.new` by default. Must be on the same file system, and unique if several processes write. */
  temporary?: string
  /** Overwrites an existing temporary file, which may reserve space. Safe only in a private directory. */
  reusesTemporary?: boolean
}

/** The data, or a function that fills the temporary file. */
type Content = string | Uint8Array | ((file: FileHandle, temporary: string) => Promise<void>)

const writers = new KeyedMutex()

/** A failed write keeps the old file and removes the temporary one. Concurrent writes take effect in the order of the calls. */
export function writeAtomically(path: string, content: Content, options: AtomicOptions = {}): Promise<void> {
  const { sync = 'all', mode, owner, temporary = `${path}.new`, reusesTemporary } = options
  const fill = async () => {
    if (!reusesTemporary) await rm(temporary, { force: true })
    // Exclusive creation does not follow a symbolic link that another user has planted under this name.
    await using file = await open(temporary, reusesTemporary ? 'w' : 'wx', 0o600)
    await (typeof content === 'function' ? content(file, temporary) : file.writeFile(content))
    if (owner) await file.chown(owner.uid, owner.gid)
    if (mode !== undefined) await file.chmod(mode)
    if (sync !== 'none') await file.sync()
  }
  return writers.run(temporary, async () => {
    try {
      await fill()
      await rename(temporary, path)
    } catch (error) {
      // The first error is the one to report.
      await rm(temporary, { force: true }).catch(() => {})
      throw error
    }
    if (sync === 'all') await syncDirectory(dirname(path))
  })
}

/** For a private directory. With `sync: 'content'` it blocks until the disk responds, so use that only at start-up or in a Worker. */
export function writeAtomicallySync(
  path: string,
  content: string | Uint8Array,
  { sync, temporary = `${path}.new` }: { sync: 'content' | 'none'; temporary?: string },
): void {
  try {
    writeFileSync(temporary, content, { mode: 0o600, flush: sync === 'content' })
    renameSync(temporary, path)
  } catch (error) {
    rmSync(temporary, { force: true })
    throw error
  }
}

/** Makes the creation, renaming and removal of its entries survive a power cut. */
export async function syncDirectory(path: string): Promise<void> {
  // Windows cannot sync a directory.
  if (isWindows) return
  await using directory = await open(path, 'r')
  await directory.sync()
}
