/**
 * The kernel never returns a key, but new slots and further disks need it. So the disk key is also stored in a folder that
 * it encrypts. That file is readable exactly while the node is unlocked.
 */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { createPrivateDirectory, readPrivateFile, writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import { addKey, encryptDirectory, encryptionOf } from '../../../../worker/host/fscrypt.ts'
import { removeTree } from '../disk/erase.ts'
import { bootFile } from './header.ts'

export const keyFolder = (root: string): string => bootFile(root, 'key')
/** Holds the new key from the beginning of a rotation until the next start. */
export const nextKeyFolder = (root: string): string => bootFile(root, 'next-key')
const keyFileIn = (folder: string) => join(folder, 'disk-key')

/** AES-256-XTS takes two keys. */
export const createDiskKey = (): Buffer => randomBytes(64)

/** Undefined while the node is locked. */
export async function readDiskKey(root: string, keyId: string): Promise<Buffer | undefined> {
  for (const folder of [keyFolder(root), nextKeyFolder(root)]) {
    const key = Buffer.from((await readPrivateFile(keyFileIn(folder))) ?? '', 'hex')
    if (key.length === 64 && addKey(root, key) === keyId) return key
  }
  return undefined
}

/** Gives the key to the kernel. Writes only if the key file is missing or damaged, so it works on a full disk. */
export async function installDiskKey(root: string, key: Buffer, folder = keyFolder(root)): Promise<string> {
  const keyId = addKey(root, key)
  if ((await readDiskKey(root, keyId)) !== undefined) return keyId
  await createPrivateDirectory(folder)
  if ((encryptionOf(folder).keyId ?? keyId) !== keyId)
    throw new Error(
      `the header in ${bootFile(root, '')} has another disk key: put back one from after the last skein lock rotate`,
    )
  encryptDirectory(folder, keyId)
  await writePrivateFile(keyFileIn(folder), key.toString('hex'))
  return keyId
}

/** After a rotation, keeps only the folder of the header's key. Works while the node is locked. */
export async function settleKeyFolder(root: string, keyId: string): Promise<void> {
  const [present, next] = [keyFolder(root), nextKeyFolder(root)]
  if (!existsSync(next)) return
  if (encryptionOf(next).keyId !== keyId) return removeTree(next)
  await removeTree(present)
  await rename(next, present)
}

/** Whether this is a file-by-file copy of an unlocked data directory, which is not encrypted. */
export const isClearCopy = (root: string): boolean =>
  existsSync(keyFileIn(keyFolder(root))) && encryptionOf(keyFolder(root)).keyId === undefined
