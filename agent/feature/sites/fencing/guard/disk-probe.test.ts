import '../../../../../test/lab/needs-root.ts'
import { expect, spyOn, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { output } from '../../../../../test/lab/command.ts'
import { SmallDisk } from '../../../../../test/lab/small-disk.ts'
import { DiskProbe } from './disk-probe.ts'

test('a probe reads from the disk, writes nothing, and fails only with the disk', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skein-probe-'))
  const [root, images] = [join(folder, 'disk'), join(folder, 'disk/images')]
  const disk = await SmallDisk.mount(root, 16, ['-E', 'lazy_itable_init=0'])
  const errorOfProbe = async () => {
    const probe = new DiskProbe()
    probe.sample(images, 0)
    while (probe.sample(images, 0).isWaiting) await Bun.sleep(5)
    return probe.sample(images, 0).error
  }
  try {
    expect(await errorOfProbe()).toBeUndefined()
    await Bun.write(join(images, 'pvc.1/record.json'), '{}')
    await disk.fill()
    expect(await errorOfProbe()).toBeUndefined()

    await output(['sync', '-f', root])
    const device = basename((await output(['findmnt', '-no', 'SOURCE', root])).trim())
    const counters = () => readFileSync(`/sys/block/${device}/stat`, 'latin1').trim().split(/\s+/).map(Number)
    const [before, , after] = [counters(), await errorOfProbe(), counters()]
    const [readSectors, writtenSectors] = [2, 6].map((field) => after[field]! - before[field]!)
    expect([readSectors! > 0, writtenSectors]).toEqual([true, 0])

    await output(['mount', '-o', 'remount,ro', root])
    expect(await errorOfProbe()).toBe('EROFS')
    await output(['mount', '-o', 'remount,rw', root])
    expect(await errorOfProbe()).toBeUndefined()
    disk.shutDown()
    expect(await errorOfProbe()).toBe('EIO')
  } finally {
    await disk.detach()
    rmSync(folder, { recursive: true })
  }
}, 120_000)

test('a probe flushes once a minute, and every time while the flush fails', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'skein-probe-'))
  const images = join(folder, 'disk')
  const disk = await SmallDisk.mount(images, 16)
  await using file = await open(import.meta.path)
  const flush = spyOn(Object.getPrototypeOf(file) as FileHandle, 'datasync')
  const probe = new DiskProbe()
  const flushesAfter = async (...seconds: number[]): Promise<number> => {
    for (const second of seconds) {
      probe.sample(images, second * 1000)
      while (probe.sample(images, second * 1000).isWaiting) await Bun.sleep(5)
    }
    return flush.mock.calls.length
  }
  try {
    await Bun.write(join(images, 'pvc.1/record.json'), '{}')
    expect([await flushesAfter(0, 5, 55), await flushesAfter(60, 65)]).toEqual([1, 2])
    flush.mockImplementation(() => Promise.reject(Object.assign(new Error('I/O error'), { code: 'EIO' })))
    expect([await flushesAfter(120, 125), probe.sample(images, 125_000).error]).toEqual([4, 'EIO'])
  } finally {
    flush.mockRestore()
    await disk.detach()
    rmSync(folder, { recursive: true })
  }
}, 120_000)
