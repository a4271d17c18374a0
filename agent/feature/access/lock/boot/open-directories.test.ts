import '../../../../../test/lab/needs-root.ts'
import { afterEach, beforeEach, expect, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createRecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import { output } from '../../../../../test/lab/command.ts'
import { describeIf } from '../../../../../test/lab/conditional.ts'
import { countOnDisk, hasFscrypt, mountEncryptable, unmountUnlocked } from '../../../../../test/lab/encrypted-disk.ts'
import type { SmallDisk } from '../../../../../test/lab/small-disk.ts'
import { plannedStartMode } from '../../../../cluster/first-start.ts'
import { dataDirectoryAt, lockNames } from '../../../../framework/data-directory.ts'
import { PodLogs } from '../../../../worker/log/pod-logs.ts'
import { readAttributes, writeAttributes } from '../../../data/volumes/convert/file-metadata.ts'
import { isOpen } from '../disk/mounting.ts'
import { recoverySlot, wrap } from '../method/wrapping.ts'
import { createDiskKey, installDiskKey } from '../state/disk-key.ts'
import { bootFile, hasHeader, writeHeader } from '../state/header.ts'
import { readOutcome } from '../state/outcome.ts'
import { boot } from './boot.ts'
import { convert } from './open-directories.ts'

const marker = 'a-patient-record'
const key = createDiskKey()
const { signal } = new AbortController()
const stopPods = async () => {}
let [folder, mounted, root, before] = ['', '', '', '']
let disk: SmallDisk

const shell = (script: string) => output(['bash', '-ec', `cd ${root}; ${script}`])
const fingerprint = () => shell('tar --sort=name --numeric-owner -c identity worker | sha256sum')
const start = () => boot(dataDirectoryAt(root), { log, signal, stopPods, delayed() {} })
const convertWith = (step: (text: string) => void) => convert(root, { root, key, log, signal, stopPods, step })

/** Runs a conversion, and calls `fault` before the step of this number. */
async function convertUntil(number: number, fault: () => void): Promise<void> {
  let count = 0
  await convertWith(() => count++ === number && fault()).catch(() => {})
  expect(count).toBeGreaterThan(number)
}

async function reboot(): Promise<void> {
  await unmountUnlocked(root)
  await disk.remount()
}

async function expectEncrypted(): Promise<void> {
  expect([isOpen(root), await fingerprint()]).toEqual([true, before])
  expect(await countOnDisk(mounted, [marker, key.toString('hex')])).toEqual([0, 0])
}

async function expectUnchanged(reason: string): Promise<void> {
  expect(readOutcome(root, 'failure')).toContain(reason)
  expect([hasHeader(root), await fingerprint()]).toEqual([false, before])
  expect(existsSync(join(root, lockNames.partial))).toBe(false)
}

describeIf(hasFscrypt, 'needs fscrypt')('encrypting a data directory', () => {
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'skein-lock-'))
    mounted = join(folder, 'disk')
    root = join(mounted, 'data')
    disk = await mountEncryptable(mounted, 32)
    mkdirSync(root, { mode: 0o700 })
    await shell(`mkdir identity worker; echo ${marker} >identity/node.json; cd worker
      echo ${marker} >row; chown 7:8 row; chmod 4750 row; ln row hard; ln -s row soft; mknod whiteout c 0 0
      echo x >$'\\xff'; truncate -s 2M sparse; echo ${marker} >>sparse; fallocate -l 2M image`)
    const source = join(folder, 'key-file')
    writeFileSync(source, 'k'.repeat(32))
    await writeHeader(root, {
      format: 1,
      node: 'till',
      cluster: 'shop',
      nodeKey: '',
      keyId: await installDiskKey(root, key),
      bootSeed: '00'.repeat(32),
      recovery: recoverySlot(createRecoveryKey().publicKey, 1, key),
      methods: ['file'],
      slots: [{ method: 'file', source, wrapped: wrap(readFileSync(source), key) }],
      directories: [],
    })
    await shell('sync -f .')
    before = await fingerprint()
  })

  afterEach(async () => {
    await disk.detach()
    rmSync(folder, { recursive: true })
  })

  test('keeps labels, reservations and outside hard links, and leaves no clear text', async () => {
    const worker = Buffer.from(join(root, 'worker'))
    const label = new Map([['trusted.skein.pvc', Buffer.from('default/data')]])
    writeAttributes(worker, label)
    await shell('echo kept >linked; ln linked ../outside')
    expect(await countOnDisk(mounted, [marker])).toEqual([3])
    await start()
    await expectEncrypted()
    expect(readAttributes(worker, true)).toEqual(label)
    expect(statSync(join(root, 'worker/image')).blocks).toBeGreaterThanOrEqual(4096)
    expect(readFileSync(join(mounted, 'outside'), 'utf8')).toBe('kept\n')
  })

  test('overwrites deleted files without the help of discard', async () => {
    await shell(`yes ${marker} | head -c 4M >deleted; sync deleted; rm deleted; sync -f .`)
    const [found = 0] = await countOnDisk(mounted, [marker])
    await convert(root, { root, key, log, signal, stopPods, wipes: true, step() {} })
    await start()
    expect(await fingerprint()).toBe(before)
    // ext4 lets nobody write the last 2% of this small disk.
    expect((await countOnDisk(mounted, [marker]))[0]).toBeLessThan(found / 4)
  })

  const steps = [0, 1, 2, 3, 4, 5, 6, 7]

  test.each(steps)('completes after a power cut before step %d', async (number) => {
    await convertUntil(number, () => disk.shutDown())
    await disk.remount()
    await start()
    await expectEncrypted()
  })

  test.each(steps)('has all data, and boots, if the disk is full from step %d on', async (number) => {
    await convertUntil(number, () => Bun.spawnSync(['dd', 'if=/dev/zero', `of=${mounted}/full`, 'bs=4k', 'conv=fsync']))
    await disk.fill()
    await reboot()
    await start()
    expect(await fingerprint()).toBe(before)
    if (number === 0 || number > 2) expect(isOpen(root)).toBe(number > 2)
  })

  test('keeps the original if the copy differs', async () => {
    const damage = `cd ${root}; printf X | dd of=${lockNames.partial}/worker/row conv=notrunc; touch -r worker/row ${lockNames.partial}/worker/row`
    await convertWith((text) => text.includes('flushing') && Bun.spawnSync(['sh', '-c', damage]))
    await expectUnchanged('differs in its content')
  })

  test('keeps the original while another process writes to it', async () => {
    await using writer = Bun.spawn(['sh', '-c', `exec 3>>${root}/worker/row; echo; exec sleep 600`])
    await writer.stdout.getReader().read()
    await start()
    await expectUnchanged(`process ${writer.pid} writes to`)
  })

  test('converts a file whose path is too long for a system call', async () => {
    const inDeepFolder = (script: string) => {
      const descend = `for i in $(seq 20); do mkdir -p ${'d'.repeat(250)}; cd -P ${'d'.repeat(250)}; done`
      return Bun.spawnSync(['sh', '-ec', `cd ${root}/worker; ${descend}; ${script}`]).stdout.toString()
    }
    inDeepFolder('echo deep >file')
    await start()
    expect([isOpen(root), inDeepFolder('cat file')]).toEqual([true, 'deep\n'])
    inDeepFolder(`cd /; rm -r ${root}/worker/${'d'.repeat(250)}`)
  })

  test('ignores a loop device and a writer that have other files under the same paths', async () => {
    const script = `mount -t tmpfs none ${root}/worker && cd ${root}/worker && truncate -s 1M row && exec 3>>row &&
      device=$(losetup --find --show row) && exec 4<$device && losetup --detach $device && echo ready && exec sleep 600`
    await using other = Bun.spawn(['unshare', '--mount', '--propagation=private', 'sh', '-c', script])
    expect(Buffer.from((await other.stdout.getReader().read()).value!).toString()).toBe('ready\n')
    await start()
    await expectEncrypted()
  })

  test('is not taken for empty while locked, and opens with one damaged header', async () => {
    await start()
    await reboot()
    await expect(plannedStartMode({ dataDirectory: root, join: { replace: false } })).rejects.toThrow('locked')
    const intact = readFileSync(bootFile(root, 'header.json'), 'utf8')
    for (const name of ['header.json', 'header-copy.json'])
      writeFileSync(bootFile(root, name), intact.replace('till', 'tall'))
    await expect(start()).rejects.toThrow('missing or damaged')
    writeFileSync(bootFile(root, 'header-copy.json'), intact)
    await start()
    await expectEncrypted()
  })

  test('repeats an interrupted mount, and does not hide a disk that is mounted inside', async () => {
    await start()
    await shell(`umount ${lockNames.boot}`)
    await start()
    expect(hasHeader(root)).toBe(true)
    await reboot()
    await shell('mkdir -p worker/storage; mount -t tmpfs none worker/storage; touch worker/storage/volume')
    await start()
    expect(readdirSync(join(root, 'worker/storage'))).toEqual(['volume'])
  })

  test('says that a copy of the unlocked directory is not encrypted', async () => {
    await start()
    await shell('cp -a . ../copy')
    root = join(mounted, 'copy')
    await start()
    await expectUnchanged('the copy is not encrypted')
  })

  test('encrypts container logs, in /var/log if that is on the same file system', async () => {
    await shell(`mkdir -p logs/default_old_1; echo ${marker} >logs/default_old_1/0.log`)
    await start()
    const pod = { metadata: { namespace: 'default', name: 'new', uid: '2' } }
    const beside = new PodLogs(join(root, 'logs'), join(mounted, 'log'), log)
    writeFileSync(join(beside.folderOf(pod), '0.log'), marker)
    expect(readdirSync(join(mounted, 'log/pods')).sort()).toEqual(['default_new_2', 'default_old_1'])
    await expectEncrypted()
    expect(new PodLogs(join(root, 'logs'), join(folder, 'log'), log).folderOf(pod)).toStartWith(root)
  })
})
