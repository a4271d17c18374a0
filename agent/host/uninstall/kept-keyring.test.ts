import { expect, onTestFinished, test } from 'bun:test'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createKeyring, writeKeyring } from '../../../mesh/identity/keyring.ts'
import { rotated } from '../../../mesh/identity/test/rotated-keyring.ts'
import { dataDirectoryAt } from '../../framework/data-directory.ts'
import { removeState } from './data-removal.ts'

test.each([
  [undefined, 'new', true],
  ['lost', 'new', true],
  ['same', 'same', false],
])('after a rotation from the recovery key %p to %p, the keyring is kept: %p', async (before, after, isKept) => {
  const directory = dataDirectoryAt(mkdtempSync(join(tmpdir(), 'skein-keyring-')))
  onTestFinished(() => rmSync(directory.root, { recursive: true }))
  const first = { ...(await createKeyring('shop', 0)), recoveryPublicKey: before }
  await writeKeyring(directory.keyring, await rotated(first, { recoveryPublicKey: after }))
  await removeState(directory)
  expect(readdirSync(directory.root).some((name) => name.startsWith('keyring-'))).toBe(isKept)
})

test('the keyring is kept if the recovery key is deleted with the state', async () => {
  const directory = dataDirectoryAt(mkdtempSync(join(tmpdir(), 'skein-keyring-')))
  onTestFinished(() => rmSync(directory.root, { recursive: true }))
  await writeKeyring(directory.keyring, { ...(await createKeyring('shop', 0)), recoveryPublicKey: 'key' })
  writeFileSync(directory.recoveryKey, 'key')
  await removeState(directory)
  expect(readdirSync(directory.root)).toContainEqual(expect.stringMatching(/^keyring-/))
})
