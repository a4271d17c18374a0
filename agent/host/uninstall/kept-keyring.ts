import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseKeyring } from '../../../mesh/identity/keyring.ts'
import { keySets } from '../../../mesh/identity/keys/key-sets.ts'
import { writePrivateFile } from '../../../mesh/identity/private-file.ts'
import { digestOf } from '../../cluster/node-record.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'

export const keptKeyringName = /^keyring-[0-9a-f]{8}\.json$/

/** Copies the keyring if it may be the only thing that opens some of the cluster's snapshots. Returns messages for the user. */
export async function keepKeyring({ root, keyring, recoveryKey }: DataDirectory): Promise<string[]> {
  if (!existsSync(keyring)) return []
  const text = readFileSync(keyring, 'utf8')
  const hasRecoveryKey = text.includes('"recoveryPublicKey"')
  const losesRecoveryKey = existsSync(recoveryKey)
  if (hasRecoveryKey && !losesRecoveryKey && !hasChangedRecoveryKey(keyring, text)) return []
  const file = join(root, `keyring-${digestOf(text).slice(0, 8)}.json`)
  await writePrivateFile(file, text)
  if (losesRecoveryKey)
    return [
      `${file} is kept: the recovery key was still in the data directory, so give that file as --recovery-key-file to restore a backup`,
    ]
  return [
    hasRecoveryKey
      ? `${file} is kept: give that file as --recovery-key-file to restore a backup that is older than the recovery key, or delete it`
      : `${file} is kept: this cluster has no recovery key, so give that file as --recovery-key-file to restore a backup`,
  ]
}

function hasChangedRecoveryKey(path: string, text: string): boolean {
  try {
    const sets = keySets(parseKeyring(path, text))
    return sets.some((set) => set.isRecoveryKeyAdded || set.recoveryPublicKey !== sets[0]!.recoveryPublicKey)
  } catch {
    // A damaged keyring opens nothing, and must not prevent the removal.
    return false
  }
}
