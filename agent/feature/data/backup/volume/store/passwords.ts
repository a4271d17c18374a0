import type { Keyring } from '../../../../../../mesh/identity/keyring.ts'
import { deriveKey, keyIdOf, keySetWithId, usedKeySets } from '../../../../../../mesh/identity/keys/key-sets.ts'
import type { LiveKeyring } from '../../../../../../mesh/identity/keys/live-keyring.ts'
import { encryptSnapshot } from '../../archive/encryption.ts'
import type { Destination } from '../../destination/destination.ts'
import { clusterFingerprint, clusterFingerprints } from '../../scheduled/name.ts'
import { folderFile, passwordFile, splitKeyId, volumesFolder, withKeyId } from '../model/backup.ts'
import { collect } from '../restic/files.ts'

/** The password of all repositories of one key set. Existing backups depend on this derivation. */
export function resticPassword(keyring: Keyring, keyId: string | undefined): string {
  const set = keySetWithId(keyring, keyId)
  if (set === undefined)
    throw new Error(`this node lacks the key set ${keyId}: give skein volumes restore the --recovery-key-file`)
  return deriveKey(set, 'skein volumes backups').toString('hex')
}

/** The passwords that this node knows. */
export class Passwords {
  /**
   * Of the key sets that a restored cluster lacks, by ID. They are never stored: the cluster's present keys may be the
   * exposed ones that the rotation has replaced.
   */
  readonly recovered = new Map<string, string>()

  constructor(private readonly liveKeyring: LiveKeyring) {}

  add(passwords: Record<string, string>): void {
    for (const [keyId, password] of Object.entries(passwords))
      if (!keySetWithId(this.liveKeyring.current, keyId)) this.recovered.set(keyId, password)
  }

  opens(repository: string): boolean {
    const { keyId } = splitKeyId(repository)
    return keySetWithId(this.liveKeyring.current, keyId) !== undefined || this.recovered.has(keyId ?? '')
  }

  of(keyId: string | undefined): string {
    return this.recovered.get(keyId ?? '') ?? resticPassword(this.liveKeyring.current, keyId)
  }
}

/** See `BackupStore.passwordFiles`. Every keyring has the first key set, so its file is left out. */
export async function readPasswordFiles(
  destination: Destination,
  fingerprint: string,
): Promise<Record<string, string>> {
  if (!/^[0-9a-f]{8}$/.test(fingerprint)) throw new Error('this is not the fingerprint of a recovery key')
  const [folder, files] = [volumesFolder(fingerprint), {} as Record<string, string>]
  for (const { name } of await destination.list(folder)) {
    const { volume, keyId } = splitKeyId(name)
    if (keyId && volume === passwordFile)
      files[keyId] = (await collect(destination.read(`${folder}/${name}`))).toString('base64')
  }
  return files
}

/** The folder of the repositories, which no key rotation changes. */
export const repositoriesFolder = (keyring: Keyring): string => volumesFolder(clusterFingerprints(keyring)[0]!)

/** Stores every password, encrypted like a snapshot, in the folder that the current recovery key leads to. */
export async function storePasswords(destination: Destination, keyring: Keyring): Promise<void> {
  const folder = volumesFolder(clusterFingerprint(keyring))
  const files = usedKeySets(keyring)
    .map(keyIdOf)
    .map((id) => ({ path: `${folder}/${withKeyId(passwordFile, id)}`, text: resticPassword(keyring, id) }))
  if (await destination.sizeOf(files.at(-1)!.path)) return
  if (folder !== repositoriesFolder(keyring))
    files.unshift({ path: `${folder}/${folderFile}`, text: repositoriesFolder(keyring) })
  for (const { path, text } of files) {
    if (!(await destination.sizeOf(path)))
      await destination.write(path, encryptSnapshot(new Blob([text]).stream(), keyring))
  }
}
