/**
 * `--replica-dir` turns the folder of the images into a symbolic link to a second disk, which every release follows. The link leads
 * below the mount point, so it dangles while the disk is absent, and nothing is written to the system disk instead.
 */
import { existsSync, lstatSync, readdirSync, readlinkSync, statSync } from 'node:fs'
import { mkdir, rmdir, symlink, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { syncDirectory } from '../../../../../mesh/file/atomic-file.ts'
import { type DataDirectory, volumeImagesName } from '../../../../framework/data-directory.ts'
import { assertUsable, claimNodePath, recordedNodePaths } from '../../../../worker/volume/local-path/first-use.ts'
import { isMarked, resolveLinks } from '../../../../worker/volume/local-path/node-path.ts'

type Places = Pick<DataDirectory, 'root' | 'worker' | 'volumes' | 'volumeImages'>

const isLink = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() ?? false

/** This spelling marks the link as Skein's. An administrator's own link is left alone. */
const linkSuffix = `/./${volumeImagesName}`

/** The directory that an earlier `--replica-dir` named. */
function presentDirectory({ volumeImages }: Places): string | undefined {
  const target = isLink(volumeImages) ? readlinkSync(volumeImages) : ''
  return target.endsWith(linkSuffix) ? target.slice(0, -linkSuffix.length) : undefined
}

/** Why the images cannot go where the setting wants them. */
function moveObstacle(places: Places, wanted: string | undefined): string | undefined {
  const { volumeImages, volumes } = places
  if (presentDirectory(places) === wanted || !existsSync(volumeImages)) return undefined
  const [from, to] = [resolveLinks(volumeImages), join(wanted ?? volumes, volumeImagesName)]
  if (readdirSync(from).length === 0 || (wanted && from === resolveLinks(to))) return undefined
  const unlinking = isLink(volumeImages) ? `rm ${volumeImages}, ` : ''
  return `this server's volumes stay in ${from}. To move them, drain the server, and run skein uninstall, ${unlinking}mv -T ${from} ${to} and skein install`
}

function diskObstacle({ root, worker }: Places, wanted: string): string | undefined {
  try {
    const directory = assertUsable(
      wanted,
      worker,
      recordedNodePaths(worker),
      'mount the disk, and create that directory',
    )
    if (isMarked(directory) || statSync(directory).dev !== statSync(root).dev) return undefined
    return 'it is on the same file system as the data directory; mount the second disk there'
  } catch (error) {
    return (error as Error).message
  }
}

/** Why the setting does not work. Changes nothing. */
export const replicaDirectoryObstacle = (places: Places, wanted: string | undefined): string | undefined =>
  moveObstacle(places, wanted) ?? (wanted === undefined ? undefined : diskObstacle(places, wanted))

/** Applies the setting as far as possible, and returns its obstacle. No image is moved or deleted. */
export async function applyReplicaDirectory(places: Places, wanted: string | undefined): Promise<string | undefined> {
  const { volumeImages, volumes, worker } = places
  const refusal = moveObstacle(places, wanted)
  if (refusal) return refusal
  if (presentDirectory(places) !== wanted) {
    await mkdir(volumes, { recursive: true, mode: 0o750 })
    if (isLink(volumeImages)) await unlink(volumeImages)
    else if (existsSync(volumeImages)) await rmdir(volumeImages)
    if (wanted) await symlink(`${wanted}${linkSuffix}`, volumeImages)
    await syncDirectory(volumes)
  }
  if (wanted === undefined) return undefined
  const obstacle = diskObstacle(places, wanted)
  if (obstacle) return obstacle
  // As a `nodePath`, the directory is also encrypted by `skein lock`.
  await claimNodePath(resolveLinks(wanted), worker)
  await mkdir(join(wanted, volumeImagesName), { recursive: true, mode: 0o700 })
  return undefined
}
