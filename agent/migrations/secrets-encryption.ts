import { EncryptionWriter, settingsKey } from '../cluster/encryption/records.ts'
import type { ObjectMigration } from './migration.ts'

/**
 * Clusters of 0.1.0 and 0.2.0, and those created with `--disable-secrets-encryption`, stored Secrets in clear text. With this record
 * every write is encrypted, and the feature `secrets` rewrites the stored Secrets.
 */
export const secretsEncryption: ObjectMigration = {
  name: 'secrets-encryption',
  async plan({ store, nodeName }) {
    if (await store.get(settingsKey)) return []
    return [() => new EncryptionWriter(store, nodeName).put('encrypt Secrets', settingsKey, {}, 0)]
  },
}
