import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readSync,
  realpathSync,
  rmdirSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { mount, mountFlags, SystemError, unmount } from '../../host/mount.ts'
import { checkRelativePath, VolumePathError } from './atomic-writer.ts'
import { LinkError, openBeneath, pathOf } from './open-beneath.ts'

/**
 * Binds `subPath` of a volume to `target` and returns it. What containers write may hold links, which count while they
 * stay in the volume, and may change at any moment: so the links are resolved first, and then the place is opened name
 * by name without any, and what was opened is bound. Upstream: subpath_linux.go.
 */
export function bindSubPath(volume: string, subPath: string, target: string): string {
  checkRelativePath(subPath)
  const root = realpathSync(volume)
  const fd = openSubPath(root, subPath)
  try {
    createMountPoint(target, fstatSync(fd).isDirectory())
    mount(pathOf(fd), target, '', mountFlags.bind | mountFlags.recursive)
    return target
  } finally {
    closeSync(fd)
  }
}

/**
 * The text of a file that containers may have written. As with `bindSubPath`, links count while they stay in the volume.
 * Throws for what is no ordinary file, or has more than `maxBytes`.
 */
export function readInVolume(volume: string, path: string, maxBytes: number): string {
  checkRelativePath(path)
  const { known, missing } = resolveWithin(realpathSync(volume), path)
  if (missing.length > 0) throw new VolumePathError(`${JSON.stringify(path)} is not there`)
  const place = openBeneath(realpathSync(volume), known)
  try {
    const stat = fstatSync(place)
    if (!stat.isFile()) throw new VolumePathError(`${JSON.stringify(path)} is no file`)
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

/** Takes back what `bindSubPath` did. Throws while something is mounted there: a volume is never looked into. */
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

/** Missing folders are made, with permissions and owner of the volume's own: who may write there may write in them. */
function openSubPath(root: string, subPath: string): number {
  const { known, missing } = resolveWithin(root, subPath)
  const { uid, gid, mode } = statSync(root)
  try {
    return openBeneath(root, [...known, ...missing], missing.length > 0 ? { uid, gid, mode: mode & 0o3777 } : undefined)
  } catch (error) {
    if (error instanceof LinkError) throw leadsOut(subPath)
    throw error
  }
}

/** The names below `root`, without links, of what is there of the path; and those of the rest. */
function resolveWithin(root: string, subPath: string): { known: string[]; missing: string[] } {
  const names = subPath.split('/').filter((name) => name !== '' && name !== '.')
  for (let count = names.length; count >= 0; count--) {
    const path = realpathIfThere(join(root, ...names.slice(0, count)))
    if (path === undefined) continue
    if (path !== root && !path.startsWith(`${root}/`)) throw leadsOut(subPath)
    const known = path.slice(root.length + 1).split('/')
    return { known: known.filter((name) => name !== ''), missing: names.slice(count) }
  }
  throw new VolumePathError('the volume is gone')
}

function realpathIfThere(path: string): string | undefined {
  try {
    return realpathSync(path)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}

const leadsOut = (subPath: string) => new VolumePathError(`subPath ${JSON.stringify(subPath)} leads out of its volume`)
