import { expect, test } from 'bun:test'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { activeKeyId } from '../../../../../mesh/identity/keys/key-sets.ts'
import { createRecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { rotated } from '../../../../../mesh/identity/test/rotated-keyring.ts'
import { decryptionKeyOf } from '../archive/snapshot.ts'
import { clusterFingerprint } from '../scheduled/name.ts'
import { storeSettings } from '../settings/stored.ts'
import { lastBackupIdAnnotation } from '../shared/volume.ts'
import { decryptPasswords, readPassword } from './command/password.ts'
import { backUpCall, forgetCall, listBackupsCall, passwordFilesCall, restoreCall, unlockCall } from './model/rpc.ts'
import { resticPassword } from './store/passwords.ts'
import { backupLab } from './test/backup-lab.ts'

test('backups after a key rotation have a new password, and earlier backups restore until they age out', async () => {
  const lab = await backupLab()
  await using _ = { [Symbol.asyncDispose]: lab.close }
  const { s1, s2, liveKeyring } = lab
  const [claim, folder] = ['shop/data', await lab.addVolume('data', 's2')]
  const backUp = async (word: string) => {
    writeFileSync(join(folder, 'word'), word)
    const { backup, problem } = (await s1.run(backUpCall, { claim }))[0]!
    expect(problem).toBeUndefined()
    return backup!
  }
  const restore = async (to: string, asOfMs?: number) =>
    (await s2.run(restoreCall, { claim, to, asOfMs }))[0]!.problem ??
    readFileSync(join(await lab.folderOf(to), 'word'), 'utf8')
  const old = await backUp('old')
  const [first, recoveryKey, [repositories]] = [liveKeyring.current, createRecoveryKey(), readdirSync(lab.destination)]
  const second = await rotated(first, { recoveryPublicKey: recoveryKey.publicKey })
  liveKeyring.replace(second)
  const kept = await backUp('new')
  expect([await restore('a', Date.parse(old.time)), await restore('b')]).toEqual(['old', 'new'])

  const keyFile = join(lab.root, 'recovery.key')
  writeFileSync(keyFile, recoveryKey.text)
  for (const id of [undefined, activeKeyId(second)])
    expect(await readPassword(lab.destination, keyFile, undefined, id)).toEqual({
      password: resticPassword(second, id),
      folder: repositories!,
    })

  liveKeyring.replace(first)
  expect(await restore('c')).toContain('a rotation that this cluster lacks')
  liveKeyring.replace(second)

  await storeSettings(lab.client, { keep: '2' })
  const newest = await backUp('newest')
  expect((await s2.admin.call(listBackupsCall, { claim }))!.backups.map(({ time }) => time)).toEqual([
    newest.time,
    kept.time,
  ])
}, 300_000)

test('a cluster from before a rotation opens later backups with the recovery key, and needs them only while they may be the newest', async () => {
  const lab = await backupLab()
  await using _ = { [Symbol.asyncDispose]: lab.close }
  const { s1, s2, liveKeyring } = lab
  const [claim, folder] = ['shop/data', await lab.addVolume('data', 's1')]
  const backUp = (word: string) => {
    writeFileSync(join(folder, 'word'), word)
    return lab.backUp(claim)
  }
  const restore = async (from: typeof s1, to: string) =>
    (await from.run(restoreCall, { claim, to }))[0]!.problem ??
    readFileSync(join(await lab.folderOf(to), 'word'), 'utf8')
  await backUp('before')
  const [first, recoveryKey] = [liveKeyring.current, createRecoveryKey()]
  liveKeyring.replace(await rotated(first, { recoveryPublicKey: recoveryKey.publicKey }))
  for (const word of ['rotated', 'rotated again']) await backUp(word)
  liveKeyring.replace(first)
  const { metadata } = (await lab.client.resource(persistentvolumes).list()).items[0]!
  await lab.client
    .resource(persistentvolumes)
    .patch(metadata!.name!, { metadata: { annotations: { [lastBackupIdAnnotation]: null } } }, { type: 'merge' })
  expect(await restore(s2, 'a')).toContain('--recovery-key-file')

  const key = decryptionKeyOf(recoveryKey.text)
  const files = await s2.admin.call(passwordFilesCall, { fingerprint: clusterFingerprint(key) })
  await s2.admin.call(unlockCall, { passwords: await decryptPasswords(files!, key) })
  expect(await restore(s2, 'b')).toBe('rotated again')

  // s1 cannot read the generations 2 and 3, so this backup is generation 2 again.
  await backUp('restored')
  expect([await restore(s1, 'c'), await restore(s2, 'd')]).toEqual(['restored', 'restored'])
  expect(await s1.admin.call(forgetCall, { claim, keep: 2 })).toEqual({ removed: 0 })
  expect(await s1.admin.call(forgetCall, { claim, keep: 1 })).toEqual({ removed: 3 })
  expect(await s1.admin.call(listBackupsCall, { claim })).toMatchObject({ backups: [{}], problems: [] })
}, 300_000)
