import { readFile } from 'node:fs/promises'
import { parseKeyring } from '../../mesh/identity/keyring.ts'
import { activeKeyNumber } from '../../mesh/identity/keys/key-sets.ts'
import type { AddedRecoveryKey } from '../../mesh/identity/keys/rotation-record.ts'
import { decodeRecord, encodeRecord, stateKeys } from '../../mesh/identity/member.ts'
import { readPrivateFile, writePrivateFile } from '../../mesh/identity/private-file.ts'
import { createRecoveryKey, parseRecoveryKey, recoveryKeysIn } from '../../mesh/identity/recovery-key.ts'
import { eraseKeyFile } from '../cluster/recovery-key-files.ts'
import { keyWriter } from '../framework/state/store-keys.ts'
import type { MigratedCluster, ObjectMigration } from './migration.ts'
import { migrationKeys } from './state.ts'

/**
 * Up to 0.6.0, a cluster could be created without a recovery key. It gets one without a key rotation, which would revoke credentials
 * and invalidate the copy of the keyring that its administrator keeps instead. Nodes of 0.6.0 would ignore the key.
 */
export const recoveryKey: ObjectMigration = {
  name: 'recovery-key',
  async plan(cluster) {
    const { store, directory, isConfirmed } = cluster
    if (!isConfirmed) return []
    const record = await store.get(stateKeys.addedRecoveryKey)
    if (record) {
      const [own] = recoveryKeysIn((await readPrivateFile(directory.recoveryKey)) ?? '')
      const added = decodeRecord<AddedRecoveryKey>(record.value)
      const isUnused = own && added && parseRecoveryKey(own).publicKey !== added.publicKey
      // Another node has added its key first.
      return isUnused ? [() => eraseKeyFile(directory)] : []
    }
    const keyring = parseKeyring(directory.keyring, await readFile(directory.keyring, 'utf8'))
    return keyring.recoveryPublicKey === undefined ? [() => addKey(cluster, activeKeyNumber(keyring))] : []
  },
}

/** The key is on disk before the cluster uses it. An earlier attempt may have been committed after all, so its key is used again. */
async function addKey({ store, directory, nodeName }: MigratedCluster, firstSet: number): Promise<void> {
  const earlier = await readPrivateFile(directory.recoveryKey)
  const { text, publicKey } = earlier === undefined ? createRecoveryKey() : parseRecoveryKey(earlier)
  await writePrivateFile(directory.recoveryKey, `${text}\n`)
  const key = stateKeys.addedRecoveryKey
  const record: AddedRecoveryKey = { format: 1, publicKey, firstSet }
  const write = keyWriter({ ...migrationKeys, rewrites: [key] }, store, nodeName)
  await write([{ key, value: encodeRecord(record) }], {
    preconditions: [{ key, revision: 0 }],
    message: 'add a recovery key',
  })
}
