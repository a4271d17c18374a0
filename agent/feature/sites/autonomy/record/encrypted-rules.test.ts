import { expect, test } from 'bun:test'
import type { BranchRules } from '../../../../../mesh/branch/branch-rules.ts'
import { keyNumberOf, ValueCipher } from '../../../../../mesh/store/encryption/value-cipher.ts'
import { TestKeys } from '../../../../../mesh/store/test/keys.ts'
import { put } from '../../../../../mesh/store/test/put.ts'
import { secretPrefix } from '../../../../cluster/encryption/secret-cipher.ts'
import { encryptedRules } from './encrypted-rules.ts'

const plain: BranchRules = {
  replay: (base, [journal]) =>
    new Map(
      [...base.map(({ value }) => value), ...journal!.records.map(({ data }) => data)].map((value) => [
        Buffer.from(value).toString(),
        value,
      ]),
    ),
  record: ({ changes }) => ({ data: changes[0]!.value!, isRefusable: true }),
  merge: async () => 1,
  mergedUpTo: async () => 0,
}
const secret = `${secretPrefix}shop/pin`
const cipherOf = (key: number) => new ValueCipher(new TestKeys(key))
const rulesOf = (key: number) => encryptedRules(plain, cipherOf(key))
const recordOf = (rules: BranchRules, key: string, text: string) => ({
  ...rules.record(put(key, text), () => undefined)!,
  revision: 1,
  timeMs: 1,
})

test('a replay reads old and encrypted records, and leaves out the Secrets whose key is missing', () => {
  const records = [
    recordOf(plain, secret, 'old'),
    recordOf(rulesOf(1), secret, 'new'),
    recordOf(rulesOf(1), 'pod', 'pod'),
    recordOf(rulesOf(2), secret, 'written by a neighbour after a rotation'),
  ]
  expect(records.map(({ data }) => keyNumberOf(data))).toEqual([0, 1, 0, 2])
  const base = [1, 2].map((key) => ({
    key: secret,
    value: cipherOf(key).encrypt(secret, Buffer.from(`key ${key}`)),
    revision: 1,
    created: 1,
  }))
  expect([
    ...rulesOf(1)
      .replay(base, [{ id: '', primary: '', records }])
      .keys(),
  ]).toEqual(['key 1', 'old', 'new', 'pod'])
})

test('a merge fails rather than skip a record whose key is missing', async () => {
  const journal = { id: '', primary: '', records: [recordOf(rulesOf(2), secret, 'new')] }
  await expect(rulesOf(1).merge([journal], new AbortController().signal, () => {})).rejects.toThrow('has not received')
})
