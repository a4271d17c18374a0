/**
 * A copy of the recovery slot on each disk of volumes, so that the recovery key opens that disk after the data directory is lost.
 * It is an extended attribute of the encrypted directory, because fscrypt leaves attributes readable without the key.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { syncDirectory } from '../../../../../mesh/file/atomic-file.ts'
import { lockNames } from '../../../../framework/data-directory.ts'
import { encryptionOf } from '../../../../worker/host/fscrypt.ts'
import { readAttributes, writeAttributes } from '../../../data/volumes/index.ts'
import { isOpen } from '../disk/mounting.ts'
import type { Header } from './header.ts'

const attribute = 'trusted.skein.recovery-slot'

/** Skips directories that are not unlocked, or that hold the disk of another node. */
export async function writeVolumeSlots({ directories, keyId, recovery }: Header): Promise<void> {
  const value = Buffer.from(JSON.stringify(recovery))
  for (const directory of directories.filter((path) => isOpen(path) && encryptionOf(path).keyId === keyId)) {
    const attributes = readAttributes(Buffer.from(directory), true)
    if (attributes.get(attribute)?.equals(value)) continue
    writeAttributes(Buffer.from(directory), attributes.set(attribute, value))
    await syncDirectory(directory)
  }
}

/** Undefined unless this is an encrypted directory of volumes. */
export function readVolumeSlot(directory: string): Header['recovery'] | undefined {
  const path = isOpen(directory) ? directory : join(directory, lockNames.encrypted)
  const value = existsSync(path) ? readAttributes(Buffer.from(path), true).get(attribute) : undefined
  return value && JSON.parse(value.toString())
}
