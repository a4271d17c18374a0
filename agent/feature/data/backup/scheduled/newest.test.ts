import { expect, test } from 'bun:test'
import { createRecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { clusterFingerprint, nameOf } from './name.ts'
import { newestFor } from './newest.ts'

test('an outdated recovery key does not select an old snapshot without a warning', () => {
  const keys = [createRecoveryKey(), createRecoveryKey()]
  const files = keys.map((key, index) => ({ name: nameOf(clusterFingerprint(key), (index + 1) * 1000), sizeBytes: 1 }))
  const warnings: string[] = []
  for (const key of keys) newestFor(key, files, 3000, (text) => warnings.push(text))
  expect(warnings).toEqual([expect.stringContaining(`${files[1]!.name} is newer`)])
})

test('a snapshot from a clock that was an hour ahead does not pass as the newest', () => {
  const key = createRecoveryKey()
  const files = [1, 61].map((minute) => ({ name: nameOf(clusterFingerprint(key), minute * 60_000), sizeBytes: 1 }))
  expect(() => newestFor(key, files, 120_000)).toThrow('dated in the future')
  expect(newestFor(key, files, 3600_000)).toBe(files[1]!.name)
})
