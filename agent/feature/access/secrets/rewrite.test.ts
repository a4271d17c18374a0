import { expect, test } from 'bun:test'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { keyNumberOf, ValueCipher } from '../../../../mesh/store/encryption/value-cipher.ts'
import type { Transaction } from '../../../../mesh/store/store.ts'
import { TestKeys } from '../../../../mesh/store/test/keys.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { put } from '../../../../mesh/store/test/put.ts'
import { EncryptionWriter, readRecord, settingsKey } from '../../../cluster/encryption/records.ts'
import { secretPrefix, withEncryptedSecrets } from '../../../cluster/encryption/secret-cipher.ts'
import { conflictKeys } from '../../sites/autonomy/merge/stored-conflict.ts'
import { Inventory } from './inventory.ts'
import { rewriteSecrets } from './rewrite.ts'

test('Secrets and Conflicts follow the active key, and a concurrent or late write is kept', async () => {
  let nowMs = 1000
  const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs }
  const store = new MemoryStore({ clock })
  const keys = new TestKeys()
  const cipher = new ValueCipher(keys)
  const secret = `${secretPrefix}shop/pin`
  const names = [secret, ...conflictKeys('c'), 'registry/core/configmaps/shop/pin']
  for (const key of names) await store.commit(put(key, 'old'))
  const racing = [put(secret, 'concurrent')]
  const commit = async (transaction: Transaction) => {
    for (const other of racing.splice(0)) await store.commit(other)
    return store.commit(transaction)
  }
  const inventory = new Inventory(keys.activeNumber)
  const mirror = await inventory.follow(store, () => {}, silentLogger)
  const options = {
    store,
    cipher,
    writer: new EncryptionWriter({ commit }, 'n'),
    inventory,
    clock,
    mayContinue: () => true,
  }
  const settled = async () => {
    do await Bun.sleep(1)
    while (await rewriteSecrets(options))
    const numbers = await Promise.all(names.map(async (key) => keyNumberOf((await store.get(key))!.value)))
    const { value } = (await withEncryptedSecrets(store, cipher).get(secret))!
    return [numbers.join(''), Buffer.from(value).toString(), (await readRecord(store, settingsKey))?.record]
  }
  expect(await settled()).toEqual(['000000', 'old', undefined])
  await store.commit(put(settingsKey, '{}'))
  expect(await settled()).toEqual(['111110', 'concurrent', { completedMs: 1000 }])
  nowMs = 2000
  keys.rotate()
  expect(inventory.counts).toEqual({ activeKey: 0, earlierKey: 1, unencrypted: 0 })
  expect(await settled()).toEqual(['222220', 'concurrent', { completedMs: 1000 }])
  await store.commit(put(secret, 'late'))
  expect(await settled()).toEqual(['222220', 'late', { completedMs: 2000 }])
  await mirror.stop()
})
