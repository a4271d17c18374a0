import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { CommandError } from '../../../../framework/command.ts'
import { decryptSnapshot } from '../../archive/encryption.ts'
import { decryptionKeyOf } from '../../archive/snapshot.ts'
import { parseAddress } from '../../destination/address.ts'
import { withDestination } from '../../destination/open.ts'
import { clusterFingerprint } from '../../scheduled/name.ts'
import { passwordFile, volumesFolder } from '../model/backup.ts'
import { collect } from '../restic/files.ts'

/** Decrypts the restic password that is stored beside a cluster's repositories. Needs no node. */
export async function readPassword(
  where: string,
  keyFile: string,
  credentialsFile?: string,
): Promise<{ password: string; folder: string }> {
  const key = decryptionKeyOf(await readFile(resolve(keyFile), 'utf8'))
  const address = parseAddress(where.includes('://') ? where : resolve(where))
  const folder = volumesFolder(clusterFingerprint(key))
  const file = `${folder}/${passwordFile}`
  return withDestination(address, credentialsFile, async (destination) => {
    if (!(await destination.sizeOf(file))) throw new Error('it has no volume backups that belong to this recovery key')
    return { password: (await collect(decryptSnapshot(destination.read(file), key))).toString(), folder }
  }).catch((error: Error) => {
    throw new CommandError(`${address.text}: ${error.message}`)
  })
}
