import '../../../test/lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, readdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { output } from '../../../test/lab/command.ts'
import { DiskReserve } from './disk-reserve.ts'

const mebibyte = 2 ** 20
const root = mkdtempSync(join(tmpdir(), 'skein-reserve-'))
afterAll(() => rmSync(root, { recursive: true }))

/** Runs `work` on an ext4 of its own, made with these options of mkfs. */
async function onDisk(size: string, options: string[], work: (reserve: DiskReserve, disk: string) => Promise<void>) {
  const disk = mkdtempSync(join(root, 'disk-'))
  await output(['truncate', '-s', size, `${disk}.img`])
  await output(['mkfs.ext4', '-q', '-b', '4096', ...options, `${disk}.img`])
  await output(['mount', '-o', 'loop', `${disk}.img`, disk])
  try {
    const reserve = new DiskReserve(disk, silentLogger)
    await reserve.restore()
    await work(reserve, disk)
  } finally {
    await output(['umount', disk])
  }
}

const freeBytes = (disk: string) => statfsSync(disk).bavail * 4096
const piecesOn = (disk: string) => readdirSync(join(disk, 'reserve')).length
const fill = (disk: string, name: string) => output(['fallocate', '-l', `${freeBytes(disk) - 65536}`, join(disk, name)])

test('it is released in quarters, half is left for a start, and it returns when there is room', () =>
  onDisk('2G', ['-m0'], async (reserve, disk) => {
    expect(reserve.state).toEqual({ heldBytes: 64 * mebibyte, isReleased: false })
    await reserve.releaseForStart()
    expect(piecesOn(disk)).toBe(64)
    for (const name of ['a', 'b', 'c']) {
      await fill(disk, name)
      await reserve.releaseIfFull()
    }
    await reserve.restore()
    expect(reserve.state).toEqual({ heldBytes: 32 * mebibyte, isReleased: true })
    await reserve.releaseForStart()
    expect(freeBytes(disk)).toBeGreaterThanOrEqual(16 * mebibyte)
    expect(piecesOn(disk)).toBe(16)
    rmSync(join(disk, 'a'))
    await reserve.restore()
    expect(reserve.state).toEqual({ heldBytes: 64 * mebibyte, isReleased: false })
  }))

test('it is small on a small disk, and stays while root can still write', () =>
  onDisk('400M', ['-m20'], async (reserve, disk) => {
    expect(reserve.state.heldBytes).toBeLessThan(17 * mebibyte)
    await fill(disk, 'a')
    await reserve.releaseForStart()
    expect(piecesOn(disk)).toBe(64)
  }))

test('it also gives inodes back', () =>
  onDisk('400M', ['-m0', '-N', '400'], async (reserve, disk) => {
    for (let left = statfsSync(disk).ffree; left > 0; left--) writeFileSync(join(disk, `file-${left}`), '')
    await reserve.releaseForStart()
    expect(statfsSync(disk).ffree).toBe(32)
  }))
