import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { realPathOf } from '../../../../cluster/node-record.ts'
import { dataDirectoryAt, lockNames } from '../../../../framework/data-directory.ts'
import { addKey } from '../../../../worker/host/fscrypt.ts'
import {
  discardCopy,
  discardUnfinishedCopy,
  encryptCopy,
  eraseOriginal,
  isCommitted,
  type Progress,
  switchToCopy,
} from '../disk/conversion.ts'
import { removeTree } from '../disk/erase.ts'
import { isOpen, mountEncrypted } from '../disk/mounting.ts'
import { canDiscard } from '../disk/system-calls.ts'
import { keyFolder } from '../state/disk-key.ts'
import { removeHeader } from '../state/header.ts'
import { recordOutcome } from '../state/outcome.ts'

export interface Opening extends Omit<Progress, 'wipes'> {
  /** See `Header.wipes`. */
  wipes?: boolean
  root: string
  key: Buffer
  /** See `Header.previousKeys`. */
  previousKeys?: readonly Buffer[]
  log: Logger
  /** Without it, no conversion begins. */
  stopPods?(): Promise<void>
}

/** Returns to an unencrypted node. Throws if encrypted data depends on the header. */
export async function abandonLock(root: string, reason: string): Promise<void> {
  await discardCopy(root)
  await removeHeader(root)
  await removeTree(keyFolder(root))
  await recordOutcome(root, 'failure', reason)
}

export function progressOf(directory: string, opening: Opening): Progress {
  return {
    signal: opening.signal,
    // Only a conversion asks the disk.
    get wipes() {
      return opening.wipes ?? !canDiscard(directory)
    },
    step: (text) => opening.step(`${directory}: ${text}`),
  }
}

/** Performs or completes a directory's conversion. Returns whether it now has encrypted data to mount. */
export async function convert(directory: string, opening: Opening): Promise<boolean> {
  const { root, key, previousKeys = [], log, signal, stopPods } = opening
  const progress = progressOf(directory, opening)
  if (!isCommitted(directory)) {
    const isRequested = directory === root || existsSync(join(directory, lockNames.partial))
    if (!isRequested || stopPods === undefined) return false
    try {
      await stopPods()
      await encryptCopy(directory, key, progress)
    } catch (error) {
      if (signal.aborted || isCommitted(directory)) throw error
      const reason = `${directory} was not encrypted, and its data is unchanged: ${(error as Error).message}`
      log.error(reason)
      if (directory === root) await abandonLock(root, reason)
      else await discardCopy(directory).then(() => recordOutcome(root, 'failure', reason))
      return false
    }
  }
  await switchToCopy(directory, progress)
  try {
    await discardUnfinishedCopy(directory)
    for (const previous of previousKeys) addKey(directory, previous)
    if (!(await eraseOriginal(directory, progress))) await recordOutcome(root, 'remnants', directory)
  } catch (error) {
    signal.throwIfAborted()
    const reason = `the original files of ${directory} stay until the next boot: ${(error as Error).message}`
    log.error(reason)
    await recordOutcome(root, 'failure', reason)
  }
  return true
}

/** Opens the directories of volumes on other disks. Pods whose `nodePath` stays locked wait, as for a missing disk. */
export async function openVolumeDirectories(directories: readonly string[], opening: Opening): Promise<void> {
  for (const directory of directories) {
    try {
      if (!isOpen(directory) && (await convert(directory, opening)))
        mountEncrypted(directory, opening.key, opening.previousKeys)
    } catch (error) {
      // The default directory has no marker file, so its volumes would look empty.
      if (opening.signal.aborted || directory === realPathOf(dataDirectoryAt(opening.root).volumes)) throw error
      opening.log.error('a directory of volumes cannot be unlocked', { directory, error: (error as Error).message })
    }
  }
}
