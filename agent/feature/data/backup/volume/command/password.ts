import { resolve } from 'node:path'
import { askNode, type RunningNodeFlags } from '../../../../../framework/command/running-node.ts'
import { readSecretText } from '../../../../../framework/command/secret-file.ts'
import { CommandError } from '../../../../../framework/command.ts'
import { type DecryptionKey, decryptSnapshot } from '../../archive/encryption.ts'
import { decryptionKeyOf } from '../../archive/snapshot.ts'
import { parseAddress } from '../../destination/address.ts'
import { withDestination } from '../../destination/open.ts'
import { clusterFingerprint } from '../../scheduled/name.ts'
import { folderFile, passwordFile, volumesFolder, withKeyId } from '../model/backup.ts'
import { passwordFilesCall, unlockCall } from '../model/rpc.ts'
import { collect } from '../restic/files.ts'

/** Decrypts the restic password that is stored beside a cluster's repositories. Needs no node. */
export async function readPassword(
  where: string,
  keyFile: string,
  credentialsFile?: string,
  keyId?: string,
): Promise<{ password: string; folder: string }> {
  if (keyId !== undefined && !/^[0-9a-f]{8}$/.test(keyId))
    throw new CommandError("--key-id: expected the 8 characters after the underscore in the repository's name")
  const key = decryptionKeyOf(await readSecretText(keyFile, '--recovery-key-file'))
  const address = parseAddress(where.includes('://') ? where : resolve(where))
  const folder = volumesFolder(clusterFingerprint(key))
  const file = `${folder}/${withKeyId(passwordFile, keyId)}`
  return withDestination(address, credentialsFile, async (destination) => {
    if (!(await destination.sizeOf(file))) throw new Error('it has no volume backups that belong to this recovery key')
    const read = async (path: string) => (await collect(decryptSnapshot(destination.read(path), key))).toString()
    const pointer = `${folder}/${folderFile}`
    return { password: await read(file), folder: (await destination.sizeOf(pointer)) ? await read(pointer) : folder }
  }).catch((error: Error) => {
    throw new CommandError(`${address.text}: ${error.message}`)
  })
}

/** Lets the node open the backups from after a key rotation that a restored cluster lacks. */
export async function unlockBackups(flags: RunningNodeFlags, keyFile: string): Promise<void> {
  const key = decryptionKeyOf(await readSecretText(keyFile, '--recovery-key-file'))
  const files = await askNode(flags, passwordFilesCall, { fingerprint: clusterFingerprint(key) })
  if (Object.keys(files).length === 0)
    throw new CommandError('this key opens no further backups: give the newest recovery key, or leave it out')
  await askNode(flags, unlockCall, { passwords: await decryptPasswords(files, key) })
}

export async function decryptPasswords(
  files: Record<string, string>,
  key: DecryptionKey,
): Promise<Record<string, string>> {
  const passwords: Record<string, string> = {}
  for (const [keyId, content] of Object.entries(files)) {
    const encrypted = new Blob([Buffer.from(content, 'base64')]).stream()
    const password = await collect(decryptSnapshot(encrypted, key)).catch(({ message }: Error) => {
      throw new CommandError(`the password of the key set ${keyId} cannot be read: ${message}`)
    })
    passwords[keyId] = password.toString()
  }
  return passwords
}
