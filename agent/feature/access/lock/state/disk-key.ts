/**
 * The kernel never returns a key, but new slots and further disks need it. So the disk key is also stored in a folder that
 * it encrypts. That file is readable exactly while the node is unlocked.
 */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { createPrivateDirectory, readPrivateFile, writePrivateFile } from '../../../../../mesh/identity/private-file.ts'
import { addKey, encryptDirectory, encryptionOf } from '../../../../worker/host/fscrypt.ts'
import { bootFile } from './header.ts'

export const keyFolder = (root: string): string => bootFile(root, 'key')
const keyFile = (root: string) => join(keyFolder(root), 'disk-key')

/** AES-256-XTS takes two keys. */
export const createDiskKey = (): Buffer => randomBytes(64)

/** Undefined while the node is locked. */
export async function readDiskKey(root: string, keyId: string): Promise<Buffer | undefined> {
  const key = Buffer.from((await readPrivateFile(keyFile(root))) ?? '', 'hex')
  return key.length === 64 && addKey(root, key) === keyId ? key : undefined
}

/** Gives the key to the kernel. Writes only if the key file is missing or damaged, so it works on a full disk. */
export async function installDiskKey(root: string, key: Buffer): Promise<string> {
  const keyId = addKey(root, key)
  if ((await readDiskKey(root, keyId)) !== undefined) return keyId
  await createPrivateDirectory(keyFolder(root))
  encryptDirectory(keyFolder(root), keyId)
  await writePrivateFile(keyFile(root), key.toString('hex'))
  return keyId
}

/** Whether this is a file-by-file copy of an unlocked data directory, which is not encrypted. */
export const isClearCopy = (root: string): boolean =>
  existsSync(keyFile(root)) && encryptionOf(keyFolder(root)).keyId === undefined
