import { existsSync, lstatSync, readdirSync, readlinkSync, rmdirSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { isMountPoint } from '../../../mesh/removal/mount-id.ts'
import { OwnDirectory, RemovalError } from '../../../mesh/removal/own-directory.ts'
import { recordName } from '../../cluster/node-record.ts'
import { type DataDirectory, lockNames, volumeImagesName } from '../../framework/data-directory.ts'
import { fenceOf } from '../../worker/volume/local-path/conversion.ts'
import { trashName } from '../../worker/volume/local-path/trash-directory.ts'
import { keepKeyring, keptKeyringName } from './kept-keyring.ts'

/** The folder name of a provisioned volume, see worker/volume/local-path. */
const volumeName = /^pvc-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/
const holdsVolumeData = (name: string): boolean =>
  volumeName.test(name) || name === trashName || name === volumeImagesName

/** The name of the volume, if this is the file that blocks its folder during a conversion. */
function fencedBy(name: string): string | undefined {
  const volume = name.slice(name.indexOf('pvc-'))
  return volumeName.test(volume) && fenceOf(volume) === name ? volume : undefined
}

/** Whether a node has used this directory. If not, nothing in it may be removed. */
export function hasNode(directory: DataDirectory): boolean {
  const { root, nodeKey, keyring, assignment, joinToken, servingCertificate, operationsLog, view } = directory
  const identity = [nodeKey, keyring, assignment, joinToken, servingCertificate, join(root, recordName)]
  return [...identity, join(operationsLog, 'CORESTORE'), view].some((path) => existsSync(path))
}

/** Left by `removeState`, so that a later removal knows that the images and the audit log here are a node's. */
const resetName = 'state-removed'
/**
 * What `removeState` keeps in the worker's folder: containerd's store, image records, the devices not to format,
 * and the list of volume directories.
 */
const outlivesState = /^(containerd$|image|local-devices$|node-paths$)/

export function wasReset({ root }: DataDirectory): boolean {
  return existsSync(join(root, resetName))
}

/** Where the images of replicated volumes are, if a link leads there, as with `--replica-dir`. */
export function linkedImages({ volumes, volumeImages }: DataDirectory): string | undefined {
  const isLink = lstatSync(volumeImages, { throwIfNoEntry: false })?.isSymbolicLink()
  return isLink ? resolve(volumes, readlinkSync(volumeImages)) : undefined
}

/** A message unless the second disk is known to hold no image. An absent disk may hold some. */
export function keptImages(folder: string | undefined): string[] {
  if (folder === undefined || (existsSync(folder) && namesIn(folder).length === 0)) return []
  return [`${folder} is kept: skein uninstall deletes no replicated volumes on a second disk, not even with --volumes`]
}

/** The folders of this node's local-path volumes, their trash, and the images of replicated volumes in the data directory. */
export function localVolumes(directory: DataDirectory): string[] {
  const { volumes } = directory
  return namesIn(volumes)
    .filter(holdsVolumeData)
    .filter(
      (name) => name !== volumeImagesName || (!linkedImages(directory) && namesIn(join(volumes, name)).length > 0),
    )
    .sort((a, b) => Number(a === trashName) - Number(b === trashName))
    .map((name) => join(volumes, name))
}

/**
 * Removes what a node created in its data directory. The identity goes last, so a failed run can be repeated. Only the
 * given volumes are removed. Mounts, symbolic links and other people's files stay, and a message is returned for each.
 */
export function removeData(directory: DataDirectory, volumes: readonly string[]): Promise<string[]> {
  return removeFrom(directory, volumes, false)
}

/** As `removeData`, but all volumes, images and the audit log stay: none of them is in a snapshot. */
export async function removeState(directory: DataDirectory): Promise<string[]> {
  writeFileSync(join(directory.root, resetName), '', { mode: 0o600 })
  const keyring = await keepKeyring(directory)
  const stays = await removeFrom(directory, [], true)
  return [
    `images and the audit log are kept in ${directory.root}; skein uninstall --data deletes them`,
    ...keyring,
    ...stays,
  ]
}

async function removeFrom(
  directory: DataDirectory,
  volumes: readonly string[],
  keepsImages: boolean,
): Promise<string[]> {
  const stays: string[] = []
  const remove = async (own: OwnDirectory, path: string) => {
    try {
      await own.remove(path)
    } catch (error) {
      if (!(error instanceof RemovalError) || !keepingCodes.has(error.code)) throw error
      stays.push(error.message)
    }
  }
  if (volumes.length > 0) {
    const own = new OwnDirectory(directory.volumes)
    for (const path of volumes) await remove(own, path)
    // A folder that could not be removed may be out of date, so it stays blocked.
    for (const name of namesIn(directory.volumes)) {
      const volume = fencedBy(name)
      if (volume && !existsSync(join(directory.volumes, volume))) await remove(own, join(directory.volumes, name))
    }
  }
  const own = new OwnDirectory(directory.root)
  const { worker, volumes: storage, registries, nodeKey, snapshots } = directory
  for (const path of foldersOf(directory)) {
    if (keepsImages && (path === directory.images || path === directory.audit)) continue
    const obstacle = obstacleTo(path)
    if (obstacle !== undefined) stays.push(obstacle)
    else if (path !== worker) await remove(own, path)
    else {
      const parts = namesIn(worker)
        .filter((name) => !(keepsImages && outlivesState.test(name)))
        .map((name) => join(worker, name))
      for (const part of parts) if (part !== storage && part !== registries) await remove(own, part)
      for (const folder of [directory.volumeImages, storage, join(registries, '_default'), registries, worker])
        removeEmpty(folder)
    }
  }
  const addons = join(directory.root, 'addons')
  if (holdsOnlyAddons(addons)) await remove(own, addons)
  await remove(own, dirname(nodeKey))
  const isKeptByReset = (name: string) => name === resetName || keptKeyringName.test(name)
  for (const name of namesIn(directory.root)) {
    if (name.startsWith(recordName) || (isKeptByReset(name) && !keepsImages))
      await remove(own, join(directory.root, name))
  }
  // Snapshots stay: this removal often precedes a restore, and they may be the last copies.
  removeEmpty(snapshots)
  if (existsSync(snapshots))
    stays.push(
      `${snapshots} is kept: the cluster can be restored from the backups in it, with its recovery key or a copy of its keyring`,
    )
  // A directory that is a link or a mount point stays, since the next node's data is meant to go there.
  removeEmpty(directory.root)
  const ownNames = new Set(
    [...foldersOf(directory), dirname(nodeKey), snapshots, ...Object.values(lockNames)].map((path) => basename(path)),
  )
  return [
    ...stays,
    ...othersIn(storage, (name) => holdsVolumeData(name) || fencedBy(name) !== undefined),
    ...othersIn(registries, () => false),
    ...othersIn(directory.root, (name) => ownNames.has(name) || isKeptByReset(name)),
  ]
}

/** The executable unpacks its native addons into the default data directory, see addon/addon.ts. */
function holdsOnlyAddons(folder: string): boolean {
  const isFolder = lstatSync(folder, { throwIfNoEntry: false })?.isDirectory() === true
  if (!isFolder || obstacleTo(folder) !== undefined) return false
  return namesIn(folder).every((name) => /-[0-9a-f]{16}\.node$/.test(name))
}

/** A message if the folder contains anything that Skein did not create. */
function othersIn(folder: string, isOurs: (name: string) => boolean): string[] {
  const names = namesIn(folder).filter((name) => !isOurs(name) && name !== 'lost+found')
  if (names.length === 0) return []
  return [`${folder} is kept: ${listOf(names)} in it ${names.length > 1 ? 'are' : 'is'} not Skein's`]
}

/** Something is mounted there, or a link leads elsewhere. */
const keepingCodes = new Set(['EBUSY', 'ELOOP', 'ENOTDIR'])

/** All folders that a node creates, except its identity. */
function foldersOf({
  payload,
  upgrade,
  network,
  audit,
  images,
  run,
  operationsLog,
  view,
  branch,
  siteLog,
  worker,
}: DataDirectory): string[] {
  return [payload, upgrade, network, audit, images, run, operationsLog, dirname(view), branch, siteLog, worker]
}

/** Why a folder with one of Skein's names must stay. Skein's own folders are private or contain a Hypercore store. */
function obstacleTo(path: string): string | undefined {
  const stat = lstatSync(path, { throwIfNoEntry: false })
  if (stat === undefined) return undefined
  const elsewhere = stat.isSymbolicLink() ? 'is a link' : isMountPoint(path) ? 'is mounted' : undefined
  if (elsewhere !== undefined)
    return `${path} ${elsewhere}: it is left unchanged; empty it before another node starts here`
  const isPrivate = stat.uid === process.geteuid!() && (stat.mode & 0o077) === 0
  if (isPrivate || existsSync(join(path, 'CORESTORE'))) return undefined
  return `${path} is kept: other users have access to it, so this node did not create it`
}

function namesIn(folder: string): string[] {
  return existsSync(folder) ? readdirSync(folder) : []
}

function removeEmpty(folder: string): void {
  const isFolder = lstatSync(folder, { throwIfNoEntry: false })?.isDirectory() === true
  if (isFolder && !isMountPoint(folder) && namesIn(folder).length === 0) rmdirSync(folder)
}

function listOf(names: string[]): string {
  const shown = names.slice(0, 5).join(', ')
  return names.length > 5 ? `${shown} and ${names.length - 5} more` : shown
}
