import type { Clock } from '../../../../mesh/clock/clock.ts'
import { keyNumberOf, type ValueCipher } from '../../../../mesh/store/encryption/value-cipher.ts'
import { type Store, StoreError } from '../../../../mesh/store/store.ts'
import {
  type EncryptionSettings,
  type EncryptionWriter,
  readRecord,
  settingsKey,
} from '../../../cluster/encryption/records.ts'
import { secretPrefix } from '../../../cluster/encryption/secret-cipher.ts'
import type { Inventory } from './inventory.ts'

interface RewriteOptions {
  store: Store
  cipher: ValueCipher
  writer: EncryptionWriter
  inventory: Inventory
  clock: Pick<Clock, 'nowMs'>
  mayContinue(): boolean
}

/** Rewrites share a slow line with other writes, so only this much is in flight, or one larger value. */
const batchBytes = 64 * 1024

/** Encrypts every outdated value with the active key. Returns whether it has to be called again. */
export async function rewriteSecrets(options: RewriteOptions): Promise<boolean> {
  const { store, writer, inventory, clock } = options
  const settings = await readRecord<EncryptionSettings>(store, settingsKey)
  if (settings === undefined) return false
  const setCompleted = (message: string, completedMs?: number) =>
    writer.put(message, settingsKey, { ...settings.record, completedMs }, settings.revision).catch(unlessChanged)
  const isCompleted = settings.record.completedMs !== undefined
  const { outdated } = inventory
  if (isCompleted && inventory.hasUnencrypted) await setCompleted('a Secret was written without encryption')
  else if (outdated.length > 0) await rewriteAll(outdated, options)
  else if (!isCompleted) await setCompleted('all Secrets are encrypted', clock.nowMs())
  else return false
  return true
}

async function rewriteAll(keys: string[], { store, cipher, writer, mayContinue }: RewriteOptions): Promise<void> {
  while (keys.length > 0 && mayContinue()) {
    const batch: { key: string; value: Uint8Array; revision: number }[] = []
    for (let sizeBytes = 0; sizeBytes < batchBytes && keys.length > 0;) {
      const entry = await store.get(keys.pop()!)
      if (entry === undefined || keyNumberOf(entry.value) >= cipher.keys.activeNumber()) continue
      batch.push({ ...entry, value: cipher.encrypt(entry.key, cipher.decrypt(entry.key, entry.value)) })
      sizeBytes += entry.value.length
    }
    await Promise.all(
      batch.map(({ key, value, revision }) =>
        writer.put(`encrypt ${key.replace(secretPrefix, 'secrets ')}`, key, value, revision).catch(unlessChanged),
      ),
    )
  }
}

/** Another write came first. The next pass sees its result. */
function unlessChanged(error: unknown): void {
  if (!(error instanceof StoreError && error.code === 'PreconditionFailed')) throw error
}
