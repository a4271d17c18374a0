/** The part of `skein uninstall` that concerns the lock. */
import { existsSync, readdirSync, realpathSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { isMountPoint } from '../../../../../mesh/removal/mount-id.ts'
import { recordName } from '../../../../cluster/node-record.ts'
import { lockNames } from '../../../../framework/data-directory.ts'
import { unmount } from '../../../../worker/host/mount.ts'
import { processFolders } from '../disk/conversion.ts'
import { removeTree } from '../disk/erase.ts'
import { isOpen } from '../disk/mounting.ts'
import { hasHeader, readHeader } from '../state/header.ts'
import { neighbourSharesFile } from '../state/held-shares.ts'

/** Deletes the encrypted data and every copy of its key. The data directory must not be mounted. */
export async function destroyLocked(given: string): Promise<void> {
  const root = realpathSync(given)
  const { boot, partial, clear, encrypted } = lockNames
  // The directory counts as locked until the end, so an interrupted removal can be repeated.
  for (const name of [boot, 'identity', recordName, ...processFolders, partial, clear, encrypted])
    await removeTree(join(root, name))
  removeIfEmpty(given)
}

/** After the node's state was removed. The lock stays as long as it protects anything. Returns messages for the user. */
export async function removeUnusedLock(given: string): Promise<string[]> {
  const root = realpathSync(given)
  if (!isOpen(root)) {
    for (const name of [lockNames.boot, lockNames.partial]) await removeTree(join(root, name))
    removeIfEmpty(given)
    return []
  }
  await removeTree(neighbourSharesFile(root))
  const others = hasHeader(root) ? (await readHeader(root)).directories : []
  if (others.length > 0 || readdirSync(root).some((name) => name !== lockNames.boot))
    return [
      `what is kept in ${[given, ...others].join(', ')} stays encrypted: after a reboot, skein unlock opens it with the recovery key`,
    ]
  unmount(root)
  await destroyLocked(given)
  return []
}

function removeIfEmpty(path: string): void {
  if (existsSync(path) && realpathSync(path) === path && !isMountPoint(path) && readdirSync(path).length === 0)
    rmdirSync(path)
}
