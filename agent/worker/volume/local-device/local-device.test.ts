import { afterAll, expect, test } from 'bun:test'
import { randomBytes, randomUUID } from 'node:crypto'
import { mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import type { EventInput } from '../../../../api/client/event/event-sink.ts'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import { output, run } from '../../../../test/lab/command.ts'
import { messageOf } from '../../../../test/lab/failure.ts'
import { linesOf } from '../../../../test/lab/warning-lines.ts'
import { testInNamespace } from '../../test/namespace.ts'
import { unmountAllIn } from '../filesystem/mount-point.ts'
import { LocalDevices, localDeviceFolder } from './local-device.ts'

/** One partition of 8 MiB. */
function partitionTable() {
  const table = Buffer.alloc(512)
  table.set([0, 0, 0, 0, 0x83, 0, 0, 0, 0, 8, 0, 0, 0, 0x40, 0, 0], 446)
  table.set([0x55, 0xaa], 510)
  return table
}

testInNamespace('a local volume on a device', import.meta.path, {}, () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-device-'))
  const devices: string[] = []
  const targetOf = (uid: string) => join(localDeviceFolder(directory, uid), 'volume')
  const happened: EventInput[] = []
  const reasons = () => happened.splice(0).map(({ object, reason }) => `${object.kind} ${reason}`)
  /** Each call is a node that remembers nothing, as after an upgrade from a release that kept no records. */
  const newNode = () =>
    new LocalDevices(join(directory, randomUUID()), {
      log,
      nodeName: 'one',
      events: { record: (one) => happened.push(one) },
    })
  const node = newNode()
  const use = (uid: string, more = {}) => ({
    uid,
    options: [] as string[],
    isWritten: true,
    on: node,
    volumeUid: '',
    ...more,
  })
  const mountLocalDevice = (local: { path: string; fsType?: string }, given: ReturnType<typeof use>) =>
    given.on.mount({
      pod: { metadata: { uid: given.uid } },
      volume: {
        metadata: { name: 'disk', uid: given.volumeUid || randomUUID() },
        spec: { local, mountOptions: given.options },
      },
      target: targetOf(given.uid),
      isWritten: given.isWritten,
    })
  const erase = (path: string, blocks: number) =>
    output(['dd', 'if=/dev/zero', `of=${path}`, 'bs=4096', `count=${blocks}`, 'conv=fsync'])
  const release = (uid: string) => unmountAllIn(localDeviceFolder(directory, uid), join(directory, 'pods'))
  const mountsOf = (device: string) =>
    readFileSync('/proc/self/mounts', 'utf8')
      .split('\n')
      .filter((line) => line.startsWith(`${device} `))

  async function disk(beginning = Buffer.alloc(0), sizeMib = 16) {
    const file = join(directory, `disk-${devices.length}`)
    writeFileSync(file, beginning)
    truncateSync(file, sizeMib * 2 ** 20)
    devices.push((await output(['losetup', '--find', '--show', '--partscan', file])).trim())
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
    expect(reasons()).toEqual(['Pod Formatting', 'PersistentVolume Formatting'])
    writeFileSync(join(targetOf('a'), 'file'), 'kept')
    expect(readFileSync(join(targetOf('b'), 'file'), 'utf8')).toBe('kept')
    for (const uid of ['a', 'b']) await release(uid)
    expect(mountsOf(path)).toEqual([])
    await expect(mountLocalDevice({ path, fsType: 'xfs' }, use('c'))).rejects.toThrow('mount')
    await mountLocalDevice({ path }, use('c', { isWritten: false }))
    expect(readFileSync(join(targetOf('c'), 'file'), 'utf8')).toBe('kept')
    await release('c')
  })

  test('one that lost its first block is not formatted, even by a node without records, and can be repaired', async () => {
    const { path, hash } = await disk()
    await mountLocalDevice({ path }, use('f'))
    writeFileSync(join(targetOf('f'), 'file'), 'orders')
    await release('f')
    await erase(path, 1)
    const before = hash()
    reasons()
    expect(await messageOf(mountLocalDevice({ path }, use('f', { on: newNode() })))).toContain('because it holds data')
    expect(reasons()).toEqual(['Pod FormatRefused', 'PersistentVolume FormatRefused'])
    expect(await messageOf(mountLocalDevice({ path }, use('f')))).toContain('was in use before')
    expect(linesOf(node.warnings)).toEqual([expect.stringContaining(`e2fsck ${path}`)])
    expect(hash()).toBe(before)
    await run(['e2fsck', '-y', path])
    await mountLocalDevice({ path }, use('f'))
    expect(readFileSync(join(targetOf('f'), 'file'), 'utf8')).toBe('orders')
    expect(linesOf(node.warnings)).toEqual([])
    await release('f')
  })

  test('a file system that lost 16 MiB is recognised by its spare superblocks', async () => {
    const { path } = await disk(undefined, 600)
    await output(['mkfs.ext4', '-q', path])
    await erase(path, 4096)
    expect(await messageOf(mountLocalDevice({ path }, use('g')))).toContain('because it holds data')
    node.forget('g')
    expect(linesOf(node.warnings)).toEqual([])
  })

  test('a blank device is not formatted if it or its PV was mounted before', async () => {
    const [{ path }, replacement] = [await disk(), await disk()]
    await mountLocalDevice({ path }, use('h', { volumeUid: 'first' }))
    await release('h')
    await erase(path, 4096)
    const byPath = join(directory, 'by-path')
    symlinkSync(replacement.path, byPath)
    for (const [device, volumeUid] of [
      [path, 're-created'],
      [byPath, 'first'],
    ]) {
      expect(await messageOf(mountLocalDevice({ path: device! }, use('h', { volumeUid })))).toContain(
        'was in use before',
      )
    }
    await mountLocalDevice(replacement, use('h', { volumeUid: 're-created' }))
    await release('h')
  })

  test('an empty partition, erased flash and a new encrypted device are formatted', async () => {
    const { path } = await disk(partitionTable())
    await run(['partx', '--add', path])
    const [major, minor] = readFileSync(`/sys/class/block/${basename(path)}p1/dev`, 'utf8')
      .trim()
      .split(':')
    // Without udev a partition gets no device file.
    const partition = join(directory, 'partition')
    await output(['mknod', partition, 'b', major!, minor!])
    const others = [await disk(Buffer.alloc(16 * 2 ** 20, 0xff)), await disk(randomBytes(16 * 2 ** 20))]
    const encrypted = others.pop()!
    const before = encrypted.hash()
    expect(await messageOf(mountLocalDevice(encrypted, use('i')))).toContain('may hold encrypted data')
    expect(encrypted.hash()).toBe(before)
    const byId = join(directory, 'by-id')
    symlinkSync(encrypted.path, byId)
    for (const device of [{ path: partition }, ...others, { path: byId }]) {
      await mountLocalDevice(device, use('i'))
      expect(mountsOf(realpathSync(device.path))).toEqual([expect.stringContaining(' ext4 ')])
      await release('i')
    }
  })

  test("a disk that has taken the name of the PV's disk is not mounted, unless it replaces that disk", async () => {
    const [own, other] = [await disk(), await disk()]
    await output(['mkfs.ext4', '-q', other.path])
    const pod = use('j', { volumeUid: 'renamed' })
    await mountLocalDevice(own, pod)
    await release('j')
    expect(await messageOf(mountLocalDevice(other, pod))).toContain(`the volume's disk is ${own.path}`)
    await output(['losetup', '--detach', ...devices.splice(devices.indexOf(own.path), 1)])
    await mountLocalDevice(other, pod)
    await release('j')
  })

  test('one with partitions is left as it is', async () => {
    const { path, hash } = await disk(partitionTable())
    const before = hash()
    await expect(mountLocalDevice({ path }, use('d'))).rejects.toThrow('mount')
    expect(hash()).toBe(before)
  })

  test('none is made for a reader, or of a type that the node has no program for', async () => {
    const { path, hash } = await disk()
    const before = hash()
    await expect(mountLocalDevice({ path }, use('e', { isWritten: false }))).rejects.toThrow('read-only mount')
    await expect(mountLocalDevice({ path, fsType: 'other' }, use('e'))).rejects.toThrow('no program mkfs.other')
    await expect(mountLocalDevice({ path, fsType: '../sh' }, use('e'))).rejects.toThrow('not a file system type')
    expect(hash()).toBe(before)
  })
})
