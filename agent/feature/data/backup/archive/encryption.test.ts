import { expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { createKeyring } from '../../../../../mesh/identity/keyring.ts'
import { createRecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { rotated } from '../../../../../mesh/identity/test/rotated-keyring.ts'
import { messageOf } from '../../../../../test/lab/failure.ts'
import { type DecryptionKey, decryptSnapshot, encryptSnapshot } from './encryption.ts'

const recoveryKey = createRecoveryKey()
const bare = await createKeyring('home', Date.now())
const keyring = { ...bare, recoveryPublicKey: recoveryKey.publicKey }

async function* inChunks(bytes: Buffer, size = 65_536) {
  for (let at = 0; at < bytes.byteLength; at += size) yield bytes.subarray(at, at + size)
}
const whole = async (chunks: AsyncIterable<Uint8Array>) => Buffer.concat(await Array.fromAsync(chunks))
const open = (file: Buffer, opener: DecryptionKey, size?: number) =>
  whole(decryptSnapshot(inChunks(file, size), opener))

test('the recovery key and the keyring open it, and no others', async () => {
  const image = randomBytes(2_500_000)
  const file = await whole(encryptSnapshot(inChunks(image, image.byteLength), keyring))
  expect(file.includes(image.subarray(1000, 1016))).toBe(false)
  for (const opener of [recoveryKey, keyring]) expect((await open(file, opener)).equals(image)).toBe(true)
  expect(await messageOf(open(file, createRecoveryKey()))).toContain('belongs to another cluster')
  expect(await messageOf(open(file, await createKeyring('home', Date.now())))).toContain('belongs to another cluster')
})

test('a cluster without a recovery key seals too, and says what opens it', async () => {
  const file = await whole(encryptSnapshot(inChunks(Buffer.from('state')), bare))
  expect(String(await open(file, bare, 1))).toBe('state')
  expect(await messageOf(open(file, recoveryKey))).toContain('identity/keyring.json')
})

test('each changed byte, each cut and pieces out of order are noticed', async () => {
  const frames = await Array.fromAsync(encryptSnapshot(inChunks(Buffer.from('one two '), 4), keyring))
  const file = Buffer.concat(frames)
  const spoiled = [Buffer.concat([0, 2, 1, 3].map((at) => frames[at]!))]
  for (let at = 0; at < file.byteLength; at++)
    spoiled.push(file.subarray(0, at), Buffer.from(file.with(at, file[at]! ^ 1)))
  for (const bytes of spoiled) expect(await messageOf(open(bytes, keyring))).toContain('backup')
})

test('a rotated keyring opens old and new snapshots, and the old keys open no new snapshot', async () => {
  const newKey = createRecoveryKey()
  const next = await rotated(keyring, { recoveryPublicKey: newKey.publicKey })
  const image = Buffer.from('state')
  const before = await whole(encryptSnapshot(inChunks(image, 5), keyring))
  const after = await whole(encryptSnapshot(inChunks(image, 5), next))
  for (const opened of [open(before, next), open(after, next), open(after, newKey)]) expect(await opened).toEqual(image)
  expect(await messageOf(open(after, keyring))).toContain('after a key rotation')
  expect(await messageOf(open(after, recoveryKey))).toContain('cannot decrypt')
})
