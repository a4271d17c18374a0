import { constants } from 'node:fs'
import { chmod, chown, type FileHandle, lchown, lstat, open, opendir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { oPath } from '../../host/mount.ts'
import { type FileEntry, openSame } from './disk-usage.ts'
import { pathOf } from './open-beneath.ts'

const readWrite = 0o660
/** For directories: search permission and setgid, so that new files inherit the group. */
const ofDirectories = 0o2110

const wantedMode = (mode: number, isDirectory: boolean) => mode | readWrite | (isDirectory ? ofDirectories : 0)

/**
 * Applies `fsGroup`: makes all files of a volume readable and writable by the group. The root is changed last, so an
 * interrupted run is detected. Containers may write concurrently, so files are opened before they are changed, links
 * are not followed, and vanished files are skipped. With `OnRootMismatch`, a volume with a correct root is left alone.
 * Upstream: volume_linux.go.
 */
export async function applyFsGroup(directory: string, gid: number, policy?: string): Promise<void> {
  const root = await stat(directory)
  if (policy === 'OnRootMismatch' && root.gid === gid && root.mode === wantedMode(root.mode, true)) return
  const waiting: FileEntry[] = [{ path: directory, stat: root }]
  for (let current = waiting.pop(); current !== undefined; current = waiting.pop()) {
    const folder = await openSame(current)
    if (folder === undefined) continue
    try {
      for await (const { name } of await opendir(pathOf(folder.fd))) {
        const found = await lstat(join(pathOf(folder.fd), name)).catch(() => undefined)
        // Another mount is another volume.
        if (found === undefined || found.dev !== root.dev) continue
        // A link may have vanished, and its group has no effect on access, so errors are ignored.
        if (found.isSymbolicLink()) await lchown(join(pathOf(folder.fd), name), found.uid, gid).catch(() => {})
        else if (found.isDirectory()) waiting.push({ path: join(current.path, name), stat: found })
        else if (found.gid !== gid || found.mode !== wantedMode(found.mode, false)) {
          await changeFile(join(pathOf(folder.fd), name), gid)
        }
      }
      if (current.path !== directory) await change(folder, gid)
    } finally {
      await folder.close()
    }
  }
  const last = await open(directory, constants.O_RDONLY | constants.O_DIRECTORY)
  await change(last, gid).finally(() => last.close())
}

async function changeFile(path: string, gid: number): Promise<void> {
  const file = await open(path, oPath | constants.O_NOFOLLOW).catch(() => undefined)
  if (file === undefined) return
  try {
    if (!(await file.stat()).isSymbolicLink()) await change(file, gid)
  } finally {
    await file.close()
  }
}

async function change(handle: FileHandle, gid: number): Promise<void> {
  const { uid, mode } = await handle.stat()
  const isDirectory = (mode & constants.S_IFMT) === constants.S_IFDIR
  // The order matters: chown clears the setgid bit.
  await chown(pathOf(handle.fd), uid, gid)
  await chmod(pathOf(handle.fd), wantedMode(mode, isDirectory) & 0o7777)
}
