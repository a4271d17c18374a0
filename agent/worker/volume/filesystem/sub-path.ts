import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readSync,
  realpathSync,
  rmdirSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { type FileHandle, realpath, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { mount, mountFlags, SystemError, unmount } from '../../host/mount.ts'
import { checkRelativePath, VolumePathError } from './atomic-writer.ts'
import { LinkError, openBeneath, openOrCreateBeneath, pathOf } from './open-beneath.ts'

/**
 * Bind-mounts `subPath` of a volume at `target` and returns `target`. Containers can create and change links at any
 * moment; links are allowed if they stay inside the volume. So links are resolved first, the result is opened without
 * following any, and the open descriptor is mounted. Upstream: subpath_linux.go.
 */
export async function bindSubPath(volume: string, subPath: string, target: string): Promise<string> {
  checkRelativePath(subPath)
  const handle = await openSubPath(await realpath(volume), subPath)
  try {
    createMountPoint(target, (await handle.stat()).isDirectory())
    mount(pathOf(handle.fd), target, '', mountFlags.bind | mountFlags.recursive)
    return target
  } finally {
    await handle.close()
  }
}

/**
 * Reads a file that containers may have written. As in `bindSubPath`, links must stay inside the volume. Throws if it
 * is not a regular file or exceeds `maxBytes`.
 */
export function readInVolume(volume: string, path: string, maxBytes: number): string {
  checkRelativePath(path)
  const root = realpathSync(volume)
  if (!existsSync(join(root, path))) throw new VolumePathError(`${JSON.stringify(path)} does not exist`)
  const place = openBeneath(root, namesBelow(root, realpathSync(join(root, path)), path))
  try {
    if (!fstatSync(place).isFile()) throw new VolumePathError(`${JSON.stringify(path)} is not a file`)
    const text = Buffer.alloc(maxBytes + 1)
    const file = openSync(pathOf(place), constants.O_RDONLY)
    try {
      const length = readSync(file, text, 0, text.length, 0)
      if (length > maxBytes) throw new VolumePathError(`${JSON.stringify(path)} has more than ${maxBytes} bytes`)
      return text.toString('utf8', 0, length)
    } finally {
      closeSync(file)
    }
  } finally {
    closeSync(place)
  }
}

export function createMountPoint(target: string, isDirectory: boolean): void {
  mkdirSync(dirname(target), { recursive: true, mode: 0o750 })
  if (isDirectory) mkdirSync(target, { recursive: true })
  else writeFileSync(target, '', { flag: 'a' })
}

/** Undoes `bindSubPath`. Throws if something is still mounted there, so that a volume's content is never touched. */
export function releaseSubPath(target: string): void {
  while (isUnmounted(target));
  if (lstatSync(target).isDirectory()) rmdirSync(target)
  else unlinkSync(target)
}

/** False: nothing is mounted there any more. */
function isUnmounted(target: string): boolean {
  try {
    unmount(target)
    return true
  } catch (error) {
    if (error instanceof SystemError && error.code === 'EINVAL') return false
    throw error
  }
}

/** Missing directories are created with the owner and mode of the volume's root. */
async function openSubPath(root: string, subPath: string): Promise<FileHandle> {
  const { known, missing } = await resolveWithin(root, subPath)
  const { uid, gid, mode } = await stat(root)
  try {
    return await openOrCreateBeneath(
      root,
      [...known, ...missing],
      missing.length > 0 ? { uid, gid, mode: mode & 0o3777 } : undefined,
    )
  } catch (error) {
    if (error instanceof LinkError) throw leadsOut(subPath)
    const { code, message } = error as NodeJS.ErrnoException
    const isFull = code === 'EDQUOT' || code === 'ENOSPC'
    // The system's message has only a path below /proc/self/fd.
    const reason = isFull ? `the volume is full (${code}): enlarge it, or delete files` : message.split(',')[0]
    throw new Error(`subPath ${JSON.stringify(subPath)} cannot be created or opened: ${reason}`, { cause: error })
  }
}

/** Splits the path into its existing components below `root`, with links resolved, and the missing components. */
async function resolveWithin(root: string, subPath: string): Promise<{ known: string[]; missing: string[] }> {
  const names = subPath.split('/').filter((name) => name !== '' && name !== '.')
  for (let count = names.length; count >= 0; count--) {
    const path = await realpathIfThere(join(root, ...names.slice(0, count)))
    if (path !== undefined) return { known: namesBelow(root, path, subPath), missing: names.slice(count) }
  }
  throw new VolumePathError('the volume is gone')
}

function namesBelow(root: string, resolved: string, subPath: string): string[] {
  if (resolved !== root && !resolved.startsWith(`${root}/`)) throw leadsOut(subPath)
  return resolved.slice(root.length).split('/').filter(Boolean)
}

async function realpathIfThere(path: string): Promise<string | undefined> {
  try {
    return await realpath(path)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}

const leadsOut = (subPath: string) => new VolumePathError(`subPath ${JSON.stringify(subPath)} leads out of its volume`)
