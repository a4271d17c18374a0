import { expect, test } from 'bun:test'
import { systemClock } from '../../clock/clock.ts'
import { maxValueBytes } from '../store.ts'
import { TestKeys } from '../test/keys.ts'
import { MemoryStore } from '../test/memory.ts'
import { put } from '../test/put.ts'
import { EncryptedStore } from './encrypted-store.ts'
import { keyNumberOf, MissingKeyError, ValueCipher } from './value-cipher.ts'

const text = (value?: Uint8Array | null) => value && Buffer.from(value).toString()

function open() {
  const raw = new MemoryStore({ clock: systemClock })
  const keys = new TestKeys()
  const isSensitive = (key: string) => key.startsWith('secret/')
  return {
    raw,
    keys,
    store: new EncryptedStore(raw, { cipher: new ValueCipher(keys), isSensitive, enablingKey: 'on' }),
  }
}

test('sensitive values are encrypted once enabled, and every kind of read decrypts them', async () => {
  const { raw, keys, store } = open()
  await store.commit(put('secret/a', 'zero'))
  await store.commit(put('on', 'public'))
  const { revision } = await store.commit(put('secret/a', 'one'))
  keys.rotate()
  await store.commit(put('secret/a', 'two'))
  expect((await raw.history('secret/a')).map(({ value }) => keyNumberOf(value!))).toEqual([2, 1, 0])
  expect((await store.history('secret/a')).map(({ value }) => text(value))).toEqual(['two', 'one', 'zero'])
  expect(text((await store.get('secret/a', revision))?.value)).toBe('one')
  expect((await store.list('')).entries.map(({ value }) => text(value))).toEqual(['public', 'two'])
  await store.commit(put('secret/a', null))
  for await (const { events } of store.watch('', revision)) {
    expect(events.map(({ previous, value }) => `${text(previous)} ${text(value)}`)).toEqual(['one two', 'two null'])
    break
  }
})

test('sensitive values are never compressed, even before encryption is enabled', async () => {
  const { store } = open()
  const value = 'x'.repeat(2000)
  const compressed = async (key: string) => store.compress(key, (await store.commit(put(key, value))).revision)?.value
  expect([await compressed('secret/a'), text(await compressed('public'))]).toEqual([undefined, value])
})

test('encryption does not change the size limit', async () => {
  const { store } = open()
  await store.commit(put('on', ''))
  await store.commit(put('secret/a', 'x'.repeat(maxValueBytes)))
  await expect(store.commit(put('secret/a', 'x'.repeat(maxValueBytes + 1)))).rejects.toMatchObject({ code: 'TooLarge' })
})

test('reads wait for a missing key, and closing a watch ends its wait', async () => {
  const { raw, keys, store } = open()
  const value = new ValueCipher(new TestKeys(2)).encrypt('secret/a', Buffer.from('late'))
  await raw.commit(put('', '', { changes: [{ key: 'secret/a', value }] }))
  const watch = store.watch('', 0)
  const [read, watched] = [store.get('secret/a'), Array.fromAsync(watch)]
  while (keys.listeners.size < 2) await Bun.sleep(1)
  watch.close()
  await expect(watched).rejects.toBeInstanceOf(MissingKeyError)
  keys.rotate()
  expect([text((await read)?.value), keys.listeners.size]).toEqual(['late', 0])
})

test('a modified or moved value is refused, and no nonce is repeated', () => {
  const cipher = new ValueCipher(new TestKeys(300))
  const value = cipher.encrypt('a', Buffer.from('text'))
  expect(value).not.toEqual(cipher.encrypt('a', Buffer.from('text')))
  expect(() => cipher.decrypt('b', value)).toThrow('b cannot be decrypted')
  for (let at = 1; at < value.length; at++) expect(() => cipher.decrypt('a', value.with(at, value[at]! ^ 4))).toThrow()
})
