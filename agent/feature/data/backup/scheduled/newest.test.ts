import { expect, test } from 'bun:test'
import { createKeyring } from '../../../../../mesh/identity/keyring.ts'
import { withAddedRecoveryKey } from '../../../../../mesh/identity/keys/next-keyring.ts'
import { createRecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { encryptSnapshot } from '../archive/encryption.ts'
import { repositoriesFolder } from '../volume/store/passwords.ts'
import { clusterFingerprint, nameOf } from './name.ts'
import { fingerprintsIn, newestFor } from './newest.ts'

test('an outdated recovery key does not select an old snapshot without a warning', () => {
  const keys = [createRecoveryKey(), createRecoveryKey()]
  const files = keys.map((key, index) => ({ name: nameOf(clusterFingerprint(key), (index + 1) * 1000), sizeBytes: 1 }))
  const warnings: string[] = []
  for (const key of keys) newestFor([clusterFingerprint(key)], files, 3000, (text) => warnings.push(text))
  expect(warnings).toEqual([expect.stringContaining(`${files[1]!.name} is newer`)])
})

test('a snapshot from a clock that was an hour ahead does not pass as the newest', () => {
  const key = createRecoveryKey()
  const files = [1, 61].map((minute) => ({ name: nameOf(clusterFingerprint(key), minute * 60_000), sizeBytes: 1 }))
  expect(() => newestFor([clusterFingerprint(key)], files, 120_000)).toThrow('dated in the future')
  expect(newestFor([clusterFingerprint(key)], files, 3600_000)).toBe(files[1]!.name)
})

test('after a recovery key is added, that key and an earlier copy of the keyring both find the newest snapshot', async () => {
  const [copy, foreign, key] = [await createKeyring('a', 0), await createKeyring('b', 0), createRecoveryKey()]
  const added = withAddedRecoveryKey(copy, { format: 1, publicKey: key.publicKey, firstSet: 1 })
  const writers = new Map(
    [copy, added, foreign].map((one, index) => [nameOf(clusterFingerprint(one), 1000 + index * 1000), one]),
  )
  const files = [...writers.keys()].map((name) => ({ name, sizeBytes: 1 }))
  const destination = { read: (name: string) => encryptSnapshot(new Blob(['state']).stream(), writers.get(name)!) }
  for (const opener of [copy, added, key])
    expect(newestFor(await fingerprintsIn(destination, files, opener), files, 9000)).toBe(files[1]!.name)
  expect(await fingerprintsIn(destination, files, added)).toContain(clusterFingerprint(copy))
  expect(repositoriesFolder(added)).toBe(repositoriesFolder(copy))
})
