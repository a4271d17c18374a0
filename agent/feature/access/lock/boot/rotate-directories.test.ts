import '../../../../../test/lab/needs-root.ts'
import { afterEach, beforeEach, expect, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createRecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { type Logger, silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import { describeIf } from '../../../../../test/lab/conditional.ts'
import { countOnDisk, hasFscrypt, mountEncryptable, unmountUnlocked } from '../../../../../test/lab/encrypted-disk.ts'
import type { SmallDisk } from '../../../../../test/lab/small-disk.ts'
import type { CommandContext } from '../../../../framework/command.ts'
import { dataDirectoryAt, lockNames } from '../../../../framework/data-directory.ts'
import { encryptionOf } from '../../../../worker/host/fscrypt.ts'
import { command as unlockCommand } from '../command/unlock.ts'
import { mountEncrypted } from '../disk/mounting.ts'
import { previousKeysOf, recoverySlot, unwrap, wrap } from '../method/wrapping.ts'
import type { LockContext } from '../node/needs.ts'
import { OwnLock } from '../node/own-lock.ts'
import { createDiskKey, installDiskKey, readDiskKey } from '../state/disk-key.ts'
import { bootFile, type Header, readHeader, writeHeader } from '../state/header.ts'
import { readOutcome } from '../state/outcome.ts'
import { boot } from './boot.ts'

const [oldKey, recoveryKey] = [createDiskKey(), createRecoveryKey()]
const { signal } = new AbortController()
let [folder, root, volumes, keyFile] = ['', '', '', '']
let disks: SmallDisk[]
let old: Header

/** `step` is called before each step of a conversion. */
function start(step = (_text: string) => {}): Promise<void> {
  const info = (_: string, fields?: { step?: string }) => fields?.step && step(fields.step)
  const child = { info, warn() {}, error() {} }
  const watching = { child: () => child } as unknown as Logger
  return boot(dataDirectoryAt(root), { log: watching, signal, async stopPods() {}, delayed() {} })
}

/** Does what the running node does for `skein lock rotate`. */
async function requestRotation(text = recoveryKey.text): Promise<void> {
  const liveKeyring = { current: { recoveryPublicKey: recoveryKey.publicKey } }
  const context = { root, log, signal, liveKeyring, mesh: { links: { self: '' } }, assignment: {} }
  const header = await readHeader(root)
  const lock = new OwnLock(
    context as unknown as LockContext,
    header,
    (await readDiskKey(root, header.keyId))!,
    () => {},
  )
  await lock.reconciler.stop()
  await lock.rotate(text, false)
}

async function unlock(dataDir: string): Promise<void> {
  const recoveryKeyFile = join(folder, 'recovery-key')
  writeFileSync(recoveryKeyFile, recoveryKey.text)
  await unlockCommand.run({ dataDir, recoveryKeyFile }, [], { log, print() {} } as unknown as CommandContext)
}

async function powerCycle(): Promise<void> {
  for (const disk of disks) disk.shutDown()
  for (const path of [root, volumes]) await unmountUnlocked(path)
  for (const disk of disks) await disk.remount()
}

const hasOldKey = () => [root, volumes].map((path) => encryptionOf(path).keyId === old.keyId)

function expectData(): void {
  const files = [join(root, 'identity/node.json'), join(volumes, 'pvc-1')]
  expect(files.map((file) => readFileSync(file, 'utf8'))).toEqual(['node', 'records'])
}

async function expectRotated(): Promise<void> {
  expectData()
  const { keyId, previousKeys, isRotating } = await readHeader(root)
  expect([root, volumes].map((path) => encryptionOf(path).keyId)).toEqual([keyId, keyId])
  expect([keyId === old.keyId, previousKeys, isRotating]).toEqual([false, undefined, undefined])
  expect(readOutcome(root, 'failure')).toBeUndefined()
}

describeIf(hasFscrypt, 'needs fscrypt')('rotating the key of two disks', () => {
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'skein-rotate-'))
    ;[root, volumes, keyFile] = [join(folder, 'data'), join(folder, 'volumes'), join(folder, 'key-file')]
    disks = [await mountEncryptable(root, 96), await mountEncryptable(volumes, 96)]
    for (const path of ['data/identity', 'data/worker', `volumes/${lockNames.partial}`]) mkdirSync(join(folder, path))
    writeFileSync(join(root, 'identity/node.json'), 'node')
    writeFileSync(join(volumes, 'pvc-1'), 'records')
    writeFileSync(keyFile, 'k'.repeat(32))
    old = {
      format: 1,
      node: 'till',
      cluster: 'shop',
      nodeKey: '',
      keyId: await installDiskKey(root, oldKey),
      bootSeed: '00'.repeat(32),
      recovery: recoverySlot(recoveryKey.publicKey, 1, oldKey),
      methods: ['file'],
      slots: [{ method: 'file', source: keyFile, wrapped: wrap(readFileSync(keyFile), oldKey) }],
      directories: [volumes],
      wipes: false,
    }
    await writeHeader(root, old)
    await start()
  })

  afterEach(async () => {
    for (const path of [root, volumes]) await unmountUnlocked(path)
    for (const disk of disks) await disk.detach()
    rmSync(folder, { recursive: true })
  })

  test('the old key opens nothing afterwards, and the recovery key opens each disk', async () => {
    await requestRotation()
    const { previousKeys } = await readHeader(root)
    await start()
    await expectRotated()
    expect(await countOnDisk(root, [old.recovery.wrapped, old.slots[0]!.wrapped, ...previousKeys!])).toEqual([0, 0, 0])
    await powerCycle()
    for (const path of [volumes, root]) {
      expect(() => mountEncrypted(path, oldKey)).toThrow('not encrypted with the key')
      expect(readdirSync(path).filter((name) => /clear|encrypting/.test(name))).toEqual([])
      await unlock(path)
    }
    expectData()
  })

  // Stopping the pods, and seven steps for each disk. Repeated steps are reported once.
  test.each([0, 2, 4, 5, 6, 8, 11])('completes after a power cut before step %d', async (number) => {
    await requestRotation()
    let count = 0
    await start(() => {
      if (count++ === number) for (const disk of disks) disk.shutDown()
    }).catch(() => {})
    expect(count).toBeGreaterThan(number)
    await powerCycle()
    await unlock(root)
    expectData()
    await powerCycle()
    await start()
    await expectRotated()
  })

  test('completes after a power cut between the two renames, and keeps a file that the mount covers', async () => {
    await requestRotation()
    await start((text) => text.includes('switching') && disks[0]!.shutDown()).catch(() => {})
    await powerCycle()
    const script = `mv ${lockNames.encrypted} ${lockNames.clear}/; echo kept >covered`
    expect(Bun.spawnSync(['sh', '-ec', script], { cwd: root }).exitCode).toBe(0)
    await start()
    await expectRotated()
    await powerCycle()
    expect(existsSync(join(root, 'covered'))).toBe(true)
  })

  test('repairs an outdated second header before any data depends on the new key', async () => {
    const copy = readFileSync(bootFile(root, 'header-copy.json'))
    await requestRotation()
    writeFileSync(bootFile(root, 'header-copy.json'), copy)
    await start((text) => text.includes('erasing') && disks[0]!.shutDown()).catch(() => {})
    await powerCycle()
    rmSync(bootFile(root, 'header.json'))
    await start()
    await expectRotated()
  })

  test('is refused with a wrong recovery key, a missing key file or too little space', async () => {
    await expect(requestRotation(createRecoveryKey().text)).rejects.toThrow('not the current recovery key')
    rmSync(keyFile)
    await expect(requestRotation()).rejects.toThrow('skein lock remove file')
    await disks[1]!.fill()
    await expect(requestRotation()).rejects.toThrow('free some space')
    await start()
    expect([await readHeader(root), hasOldKey()]).toEqual([old, [true, true]])
    expect(existsSync(bootFile(root, 'next-key'))).toBe(false)
  })

  test('a disk that fills up keeps its data and its key, until the command is repeated', async () => {
    await requestRotation()
    await disks[1]!.fill()
    await start()
    expect(readOutcome(root, 'failure')).toContain(`${volumes} keeps its previous disk key`)
    await powerCycle()
    await start()
    expectData()
    expect(hasOldKey()).toEqual([false, true])
    await disks[1]!.free()
    await requestRotation()
    await start()
    await expectRotated()
  })

  test('a disk that is missing opens when it returns', async () => {
    await unmountUnlocked(volumes)
    await disks[1]!.remount(async () => {
      await requestRotation()
      await start()
    })
    expect(readOutcome(root, 'failure')).toContain('its disk is missing')
    await start()
    expectData()
    expect(hasOldKey()).toEqual([false, true])
  })
})

test('the header of an unfinished rotation by 0.6.0 gives the previous key', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-header-'))
  const stored = readFileSync(join(import.meta.dir, '../../../../../test/fixtures/lock/rotating-header.json'))
  mkdirSync(bootFile(directory, ''))
  writeFileSync(bootFile(directory, 'header.json'), stored, { mode: 0o600 })
  const header = await readHeader(directory).finally(() => rmSync(directory, { recursive: true }))
  const key = unwrap(Buffer.from('k'.repeat(32)), header.slots[0]!.wrapped)!
  expect([header.isRotating, previousKeysOf(header, key)]).toEqual([true, [Buffer.alloc(64, 1)]])
})
