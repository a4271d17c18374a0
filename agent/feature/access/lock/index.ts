import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import { isLocked, lockNames } from '../../../framework/data-directory.ts'
import type { BootOptions } from './boot/boot.ts'

/** Waits until an encrypted data directory is unlocked, and performs a requested conversion. Throws the signal's reason. */
export async function unlockAtStart(directory: DataDirectory, options: BootOptions): Promise<void> {
  if (!existsSync(join(directory.root, lockNames.boot)) && !isLocked(directory.root)) return
  await (await import('./boot/boot.ts')).boot(directory, options)
}

/** Deleting encrypted data replaces the usual steps of `skein uninstall`, so it is no hook. */
export const loadLockRemoval = () => import('./boot/removal.ts')
