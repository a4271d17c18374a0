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
  for (const directory of directories)
    if (isOpen(directory) && encryptionOf(directory).keyId === keyId) await writeVolumeSlot(directory, recovery)
}

export async function writeVolumeSlot(encrypted: string, recovery: Header['recovery']): Promise<void> {
  const value = Buffer.from(JSON.stringify(recovery))
  const attributes = readAttributes(Buffer.from(encrypted), true)
  if (attributes.get(attribute)?.equals(value)) return
  writeAttributes(Buffer.from(encrypted), attributes.set(attribute, value))
  await syncDirectory(encrypted)
}

/** Undefined unless this is an encrypted directory of volumes. */
export function readVolumeSlot(directory: string): Header['recovery'] | undefined {
  const path = isOpen(directory) ? directory : join(directory, lockNames.encrypted)
  const value = existsSync(path) ? readAttributes(Buffer.from(path), true).get(attribute) : undefined
  return value && JSON.parse(value.toString())
}
