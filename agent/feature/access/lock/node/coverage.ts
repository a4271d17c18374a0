/** Finds the places outside the data directory that hold this node's data. */
import { existsSync, lstatSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { isMountPoint } from '../../../../../mesh/removal/mount-id.ts'
import { realPathOf } from '../../../../cluster/node-record.ts'
import { dataDirectoryAt, isLocked, lockNames } from '../../../../framework/data-directory.ts'
import { recordedNodePaths } from '../../../../worker/volume/local-path/first-use.ts'
import { isMarked } from '../../../../worker/volume/local-path/node-path.ts'
import { isOpen } from '../disk/mounting.ts'
import { fileSystemObstacle, mountedReason } from '../disk/obstacles.ts'

export interface Uncovered {
  path: string
  /** Absent if `skein lock enable` can encrypt it. */
  obstacle?: string
}

const volumeEntry = /^(pvc-|\.skein-|\.trash$|\.images$|lost\+found$)/
const linesOf = (file: string) => (existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : [])

/** The folders of the data directory that an administrator may have moved to another disk. */
function movableFolders(root: string): string[] {
  return [root, dataDirectoryAt(root).worker]
    .flatMap((folder) =>
      readdirSync(folder).flatMap((name) => (name === lockNames.boot || name === 'kubelet' ? [] : join(folder, name))),
    )
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isDirectory())
}

export const mountedFolders = (root: string): string[] => movableFolders(root).filter(isMountPoint)

export function uncoveredPlaces(root: string): Uncovered[] {
  const { worker, volumes } = dataDirectoryAt(root)
  const isOutside = (path: string) => !path.startsWith(`${root}/`) && !isOpen(path) && !isLocked(path)
  const nodePaths = recordedNodePaths(worker).filter(isMarked)
  const linked = movableFolders(root).filter((path) => path !== volumes && lstatSync(path).isSymbolicLink())
  const swap = linesOf('/proc/swaps')
    .slice(1)
    .map((line) => line.split(/\s/)[0]!)
  return [
    ...[...new Set([volumes, ...nodePaths].map(realPathOf))]
      .filter(isOutside)
      .map((path) => ({ path, obstacle: volumesObstacle(path) })),
    ...linked
      .map(realPathOf)
      .filter(isOutside)
      .map((path) => ({ path, obstacle: 'the data directory only links to it' })),
    ...mountedFolders(root).map((path) => ({ path, obstacle: mountedReason(path) })),
    ...swap
      .filter((path) => !path.startsWith('/dev/zram'))
      .map((path) => ({ path, obstacle: 'swap space can hold keys and data: turn it off, or encrypt it' })),
  ]
}

function volumesObstacle(directory: string): string | undefined {
  // Other programs could not use their files until the node is unlocked.
  const foreign = readdirSync(directory).find((name) => !volumeEntry.test(name))
  return foreign === undefined ? fileSystemObstacle(directory) : `${foreign} in it is not a volume: move it elsewhere`
}
