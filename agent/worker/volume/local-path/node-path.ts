import { existsSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'

/**
 * Marks a StorageClass's `nodePath` as a directory of volumes. Skein changes nothing in a directory without it,
 * which also excludes the mount point of an absent disk.
 */
export const markerOf = (directory: string): string => join(directory, '.skein-volumes')

export const isMarked = (directory: string): boolean => existsSync(markerOf(directory))

/** The directory on this node for a volume with that path: its `nodePath` if that is available, otherwise `storage`. */
export function storageOf(path: string | undefined, storage: string): string {
  return path && isMarked(dirname(path)) ? dirname(path) : storage
}

export const resolveLinks = (path: string): string => (existsSync(path) ? realpathSync(path) : path)
