import { existsSync, readFileSync, statSync } from 'node:fs'
import { open, writeFile } from 'node:fs/promises'
import { isAbsolute, join, resolve } from 'node:path'
import { syncDirectory } from '../../../../mesh/file/atomic-file.ts'
import { isMountPoint } from '../../../../mesh/removal/mount-id.ts'
import { isMarked, markerOf, resolveLinks } from './node-path.ts'
import { trashName } from './trash-directory.ts'

/** Lists the `nodePath` directories, whose trash and orphans no object in the cluster names. */
const recordOf = (worker: string): string => join(worker, 'node-paths')

export const recordedNodePaths = (worker: string): string[] =>
  existsSync(recordOf(worker)) ? readFileSync(recordOf(worker), 'utf8').split('\n').filter(Boolean) : []

/**
 * Returns the real path of a directory for volumes, or throws the remedy.
 *
 * @param known The directories that have held volumes. Without its marker, such a directory is the mount point of an absent disk.
 */
export function assertUsable(nodePath: string, worker: string, known: string[], remedyIfMissing: string): string {
  if (!isAbsolute(nodePath)) throw new Error('it must be an absolute path')
  if (!statSync(nodePath, { throwIfNoEntry: false })?.isDirectory()) throw new Error(remedyIfMissing)
  const directory = resolveLinks(nodePath)
  if (directory === '/' || `${directory}/`.startsWith(`${resolveLinks(worker)}/`))
    throw new Error("choose a directory of its own, outside Skein's data directory")
  if (isMarked(directory)) return directory
  if (known.map(resolveLinks).includes(directory))
    throw new Error(`mount its disk, or create the file ${markerOf(directory)} if the disk is new`)
  assertFitForFirstUse(directory)
  return directory
}

/** Marks and records a directory, unless that is done. */
export async function claimNodePath(directory: string, worker: string): Promise<void> {
  if (!isMarked(directory)) {
    await writeFile(markerOf(directory), '', { flag: 'wx' })
    await syncDirectory(directory)
  }
  if (recordedNodePaths(worker).includes(directory)) return
  await using record = await open(recordOf(worker), 'a')
  await record.appendFile(`${directory}\n`)
  await record.sync()
  await syncDirectory(worker)
}

/** Throws the remedy if a `nodePath` without a marker must not become a directory of volumes. */
export function assertFitForFirstUse(directory: string, fstab = '/etc/fstab'): void {
  const absent = mountPointsIn(fstab).find((point) => `${directory}/`.startsWith(`${point}/`) && !isMountPoint(point))
  if (absent) throw new Error(`mount ${absent}, or remove it from ${fstab}`)
  const taken = [trashName, '.restore'].map((name) => join(directory, name)).find((path) => existsSync(path))
  if (taken) throw new Error(`move ${taken} away, because Skein uses that name and would delete its contents`)
}

function mountPointsIn(fstab: string): string[] {
  if (!existsSync(fstab)) return []
  return readFileSync(fstab, 'utf8')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([device, point]) => !device!.startsWith('#') && point?.startsWith('/'))
    .map(([, point]) => resolveLinks(resolve(point!.replaceAll('\\040', ' '))))
}
