import '../../../../../test/lab/needs-root.ts'
import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createRecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import { describeIf } from '../../../../../test/lab/conditional.ts'
import { countOnDisk, hasFscrypt, mountEncryptable, unmountUnlocked } from '../../../../../test/lab/encrypted-disk.ts'
import type { SmallDisk } from '../../../../../test/lab/small-disk.ts'
import type { CommandContext } from '../../../../framework/command.ts'
import { dataDirectoryAt, lockNames } from '../../../../framework/data-directory.ts'
import { boot } from '../boot/boot.ts'
import { prepareKeyFile } from '../method/key-file.ts'
import { recoverySlot } from '../method/wrapping.ts'
import type { LockContext } from '../node/needs.ts'
import { OwnLock } from '../node/own-lock.ts'
import { createDiskKey, installDiskKey } from '../state/disk-key.ts'
import { type Header, writeHeader } from '../state/header.ts'
import { HeldShares, neighbourSharesFile } from '../state/held-shares.ts'
import { command } from './unlock.ts'

const [key, first, second] = [createDiskKey(), createRecoveryKey(), createRecoveryKey()]
let [folder, root, volumes] = ['', '', '']
let disks: SmallDisk[]
let header: Header

/** Does what a running node does when its cluster has this recovery key. */
async function follow(recoveryPublicKey: string): Promise<void> {
  const liveKeyring = { current: { recoveryPublicKey } }
  const context = { root, log, liveKeyring, mesh: { links: { self: '' } }, assignment: {} } as unknown as LockContext
  const lock = new OwnLock(context, header, key, () => {})
  await lock.test().finally(() => lock.reconciler.stop())
}

async function unlock(dataDir: string, text: string): Promise<void> {
  const recoveryKeyFile = join(folder, 'key')
  writeFileSync(recoveryKeyFile, text)
  await command.run({ dataDir, recoveryKeyFile }, [], { log, print() {} } as unknown as CommandContext)
}

describeIf(hasFscrypt, 'needs fscrypt')('an encrypted node with a second disk', () => {
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'skein-unlock-'))
    ;[root, volumes] = [join(folder, 'data'), join(folder, 'volumes')]
    disks = [await mountEncryptable(root, 32), await mountEncryptable(volumes, 32)]
    for (const path of [join(root, 'identity'), join(volumes, lockNames.partial)]) mkdirSync(path)
    writeFileSync(join(volumes, 'pvc-1'), 'records')
    header = {
      format: 1,
      node: 'till',
      cluster: 'shop',
      nodeKey: '',
      keyId: await installDiskKey(root, key),
      bootSeed: '00'.repeat(32),
      recovery: recoverySlot(first.publicKey, 1, key),
      methods: [],
      slots: [],
      directories: [volumes],
    }
    await writeHeader(root, header)
    await boot(dataDirectoryAt(root), { log, signal: new AbortController().signal, async stopPods() {}, delayed() {} })
  })

  afterEach(async () => {
    for (const path of [root, volumes]) await unmountUnlocked(path)
    for (const disk of disks) await disk.detach()
    rmSync(folder, { recursive: true })
  })

  test('the current recovery key opens the second disk without the first', async () => {
    for (const { publicKey } of [first, second]) await follow(publicKey)
    await unmountUnlocked(volumes)
    await disks[1]!.remount()
    await expect(unlock(volumes, first.text)).rejects.toThrow('does not unlock')
    await unlock(volumes, second.text)
    await unlock(volumes, second.text)
    expect(readFileSync(join(volumes, 'pvc-1'), 'utf8')).toBe('records')
  })

  test('a replaced slot and a deleted share do not stay in free blocks', async () => {
    const shares = await HeldShares.open(neighbourSharesFile(root), log)
    await shares.change('b', () => ({ owner: 'b', bootKey: '', share: 'the-share-of-b' }))
    await follow(second.publicKey)
    expect(await countOnDisk(root, [header.recovery.wrapped])).toEqual([0])
    await shares.change('b', () => undefined)
    expect(await countOnDisk(root, ['the-share-of-b'])).toEqual([0])
  })

  test('the recovery key is refused as a key file, and so is the mount point of a missing stick', async () => {
    const path = join(folder, 'key')
    await expect(prepareKeyFile(path, [root], folder)).rejects.toThrow('system disk')
    writeFileSync(path, first.text)
    await expect(prepareKeyFile(path, [root], volumes)).rejects.toThrow('is a recovery key')
  })
})
