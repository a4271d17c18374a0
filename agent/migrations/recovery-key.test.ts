/** On the data of release 0.2.0, whose cluster has no recovery key. */

import { expect, onTestFinished, test } from 'bun:test'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock as clock } from '../../mesh/clock/clock.ts'
import { parseKeyring, writeKeyring } from '../../mesh/identity/keyring.ts'
import { KeyringFollower } from '../../mesh/identity/keys/keyring-follower.ts'
import { LiveKeyring } from '../../mesh/identity/keys/live-keyring.ts'
import { stateKeys } from '../../mesh/identity/member.ts'
import { parseRecoveryKey } from '../../mesh/identity/recovery-key.ts'
import { silentLogger as log } from '../../mesh/logger/logger.ts'
import { MemoryStore } from '../../mesh/store/test/memory.ts'
import fixture from '../../test/fixtures/added-recovery-key-1.json'
import { output } from '../../test/lab/command.ts'
import { clusterFingerprints } from '../feature/data/backup/scheduled/name.ts'
import { dataDirectoryAt } from '../framework/data-directory.ts'
import type { MigratedCluster } from './migration.ts'
import { recoveryKey } from './recovery-key.ts'

async function nodeOf(store: MemoryStore, nodeName: string): Promise<MigratedCluster> {
  const root = mkdtempSync(join(tmpdir(), 'skein-added-key-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const archive = join(import.meta.dir, '../../test/fixtures/older-node/0.2/data.tar.gz')
  await output(['tar', '--no-same-owner', '-C', root, '-xpzf', archive])
  return { store, nodeName, directory: dataDirectoryAt(root), isConfirmed: true } as unknown as MigratedCluster
}

const keyringOf = ({ directory }: MigratedCluster) => parseKeyring('', readFileSync(directory.keyring, 'utf8'))

test('two nodes that add a key at once leave one file, which has the key of the cluster', async () => {
  const store = new MemoryStore({ clock })
  const [a, b] = [await nodeOf(store, 'a'), await nodeOf(store, 'b')]
  expect(await recoveryKey.plan({ ...a, isConfirmed: false })).toEqual([])
  const [[first], [second]] = [await recoveryKey.plan(a), await recoveryKey.plan(b)]
  await first!()
  await expect(second!()).rejects.toThrow()
  for (const node of [a, b]) for (const write of await recoveryKey.plan(node)) await write()
  expect(existsSync(b.directory.recoveryKey)).toBe(false)

  const before = keyringOf(b)
  const liveKeyring = new LiveKeyring(before)
  const record = await store.get(stateKeys.addedRecoveryKey)
  const follower = new KeyringFollower({ liveKeyring, nodeKey: { seed: '' }, clock, log })
  follower.changed((key) => (key === stateKeys.addedRecoveryKey ? record : undefined))
  const { publicKey } = parseRecoveryKey(readFileSync(a.directory.recoveryKey, 'utf8'))
  expect(liveKeyring.current).toMatchObject({ ...before, format: 2, recoveryPublicKey: publicKey })

  // A restore drops the record.
  await writeKeyring(b.directory.keyring, liveKeyring.current)
  expect(await recoveryKey.plan({ ...b, store: new MemoryStore({ clock }) })).toEqual([])
})

test('the stored record gives the stored keyring, whose backups keep their names', async () => {
  const liveKeyring = new LiveKeyring(keyringOf(await nodeOf(new MemoryStore({ clock }), 'a')))
  const value = Buffer.from(JSON.stringify(fixture.record))
  const follower = new KeyringFollower({ liveKeyring, nodeKey: { seed: '' }, clock, log })
  follower.changed((key) => (key === 'mesh/keyring/recovery' ? { value } : undefined))
  const stored = parseKeyring('', JSON.stringify(fixture.keyring))
  expect(liveKeyring.current).toEqual(stored)
  expect(clusterFingerprints(stored)).toEqual(fixture.fingerprints)
})
