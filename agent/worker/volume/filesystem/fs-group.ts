import { constants } from 'node:fs'
import { chmod, chown, type FileHandle, lchown, lstat, open, opendir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { oPath } from '../../host/mount.ts'
import { type FileEntry, openSame } from './disk-usage.ts'
import { pathOf } from './open-beneath.ts'

const readWrite = 0o660
/** For directories: to be entered, and new files get their group. */
const ofDirectories = 0o2110

const wantedMode = (mode: number, isDirectory: boolean) => mode | readWrite | (isDirectory ? ofDirectories : 0)

/**
 * Gives all of a volume to a group, which may read and write it then (`fsGroup`); its root last, so that what was cut short
 * is seen. Files are opened before they are changed, and links not followed: containers may write there. What vanishes
 * meanwhile is left out. With `OnRootMismatch` a volume whose root is right counts as right. Upstream: volume_linux.go.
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
  // In this order: a change of the owner takes the setgid bit away.
  await chown(pathOf(handle.fd), uid, gid)
  await chmod(pathOf(handle.fd), wantedMode(mode, isDirectory) & 0o7777)
}
