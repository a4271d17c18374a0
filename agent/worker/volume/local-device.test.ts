import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { output } from '../../../test/lab/command.ts'
import { testInNamespace } from '../test/namespace.ts'
import { localDeviceFolder, mountLocalDevice } from './local-device.ts'
import { unmountAllIn } from './mount-point.ts'

testInNamespace('a local volume on a device', import.meta.path, {}, () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-device-'))
  const devices: string[] = []
  const targetOf = (uid: string) => join(localDeviceFolder(directory, uid), 'volume')
  const use = (uid: string, more = {}) => ({ target: targetOf(uid), options: [], isWritten: true, ...more })
  const release = (uid: string) => unmountAllIn(localDeviceFolder(directory, uid), join(directory, 'pods'))
  const mountsOf = (device: string) =>
    readFileSync('/proc/self/mounts', 'utf8')
      .split('\n')
      .filter((line) => line.startsWith(`${device} `))

  async function disk(beginning = Buffer.alloc(0)) {
    const file = join(directory, `disk-${devices.length}`)
    writeFileSync(file, beginning)
    truncateSync(file, 16 * 2 ** 20)
    devices.push((await output(['losetup', '--find', '--show', file])).trim())
    return { path: devices.at(-1)!, hash: () => Bun.hash(readFileSync(file)) }
  }

  afterAll(async () => {
    for (const device of devices) await output(['losetup', '--detach', device])
    rmSync(directory, { recursive: true })
  })

  test('an empty one gets a file system once, which pods share and which outlasts them', async () => {
    const { path } = await disk()
    await Promise.all(['a', 'a', 'b'].map((uid) => mountLocalDevice({ path }, use(uid, { options: ['noatime'] }))))
    expect(mountsOf(path)).toEqual(['a', 'b'].map(() => expect.stringMatching(/ ext4 rw,noatime/)))
    writeFileSync(join(targetOf('a'), 'file'), 'kept')
    expect(readFileSync(join(targetOf('b'), 'file'), 'utf8')).toBe('kept')
    for (const uid of ['a', 'b']) await release(uid)
    expect(mountsOf(path)).toEqual([])
    await expect(mountLocalDevice({ path, fsType: 'xfs' }, use('c'))).rejects.toThrow('mount')
    await mountLocalDevice({ path }, use('c', { isWritten: false }))
    expect(readFileSync(join(targetOf('c'), 'file'), 'utf8')).toBe('kept')
    await release('c')
  })

  test('one with partitions is left as it is', async () => {
    const table = Buffer.alloc(512)
    table.set([0, 0, 0, 0, 0x83, 0, 0, 0, 0, 8, 0, 0, 0, 8, 0, 0], 446)
    table.set([0x55, 0xaa], 510)
    const { path, hash } = await disk(table)
    const before = hash()
    await expect(mountLocalDevice({ path }, use('d'))).rejects.toThrow('mount')
    expect(hash()).toBe(before)
  })

  test('none is made for a reader, or of a type that the node has no program for', async () => {
    const { path, hash } = await disk()
    const before = hash()
    await expect(mountLocalDevice({ path }, use('e', { isWritten: false }))).rejects.toThrow('only reads it')
    await expect(mountLocalDevice({ path, fsType: 'other' }, use('e'))).rejects.toThrow('no program mkfs.other')
    await expect(mountLocalDevice({ path, fsType: '../sh' }, use('e'))).rejects.toThrow('no type of file system')
    expect(hash()).toBe(before)
  })
})
