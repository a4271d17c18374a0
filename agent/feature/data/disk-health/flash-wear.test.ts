import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FlashWear } from './flash-wear.ts'

let directory: string
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-wear-'))
})
afterEach(() => rmSync(directory, { recursive: true }))

const dayMs = 86_400_000
const startAgent = () => new FlashWear(join(directory, 'disk-writes.json'), directory)

/** The warnings for a disk of 32 GB after days with these gigabytes. */
async function after(days: number[], name = 'mmcblk0', files: Record<string, string> = {}): Promise<string[]> {
  const wear = startAgent()
  for (const [file, text] of Object.entries({ size: 32e9 / 512, 'queue/rotational': 0, ...files }))
    await Bun.write(join(directory, name, file), `${text}\n`)
  let writtenBytes = 5e12
  for (const [day, gigabytes] of [0, ...days].entries()) {
    writtenBytes += gigabytes * 1e9
    await Bun.write(join(directory, name, 'stat'), `     911 12 70000 300 52 7 ${writtenBytes / 512} 80 0 9 9\n`)
    await wear.sample(day * dayMs)
  }
  return wear.warnings().map(({ text }) => text)
}

test('names the rate and the lifetime', async () => {
  expect(await after([13, 900, 13])).toEqual([
    'the disk mmcblk0 of this node is written at 13.0 GB a day, which may wear out a new one in 25 months',
  ])
})

test('counts the days of a server that is switched off every night', async () => {
  await Bun.write(join(directory, 'mmcblk0/size'), `${32e9 / 512}`)
  await Bun.write(join(directory, 'disk-writes.json'), '\0\0damaged')
  const counts = []
  for (const day of [0, 1, 2, 3]) {
    const wear = startAgent()
    for (const gigabytes of [0, 13]) {
      await Bun.write(join(directory, 'mmcblk0/stat'), `0 0 0 0 0 0 ${(gigabytes * 1e9) / 512}`)
      await wear.sample(day * dayMs)
    }
    counts.push(wear.warnings().length)
  }
  expect(counts).toEqual([0, 0, 0, 1])
})

test('reads the stored counts, and forgets them when a disk of another size has replaced it', async () => {
  const stored =
    '{"mmcblk0":{"enduranceBytes":9600000000000,"writtenBytes":5000000000000,"day":0,"days":[13e9,13e9,13e9,0]}}'
  await Bun.write(join(directory, 'disk-writes.json'), stored)
  expect(await after([])).toHaveLength(1)
  expect(await after([], 'mmcblk0', { size: `${16e9 / 512}` })).toHaveLength(0)
})

test.each<[string, number[], number]>([
  ['a moderate rate', [8, 8, 8, 8, 8, 8, 8], 0],
  ['the first two days', [500, 500], 0],
  ['a restore over midnight', [1, 500, 500], 0],
  ['a shop that is closed at the weekend', [20, 20, 20, 20, 20, 0, 0], 1],
  ['a rate that has dropped', [...Array(30).fill(500), 1, 1, 1, 1, 1], 0],
])('%s', async (_, days, count) => {
  expect(await after(days)).toHaveLength(count)
})

test.each<[string, string, Record<string, string>, number, number]>([
  ['an SSD', 'nvme0n1', {}, 20, 1],
  ['an SSD at a rate that would wear out a card', 'sda', {}, 13, 0],
  ['a USB stick', 'sda', { removable: '1', 'queue/rotational': '1' }, 13, 1],
  ['a hard disk', 'sda', { removable: '0', 'queue/rotational': '1' }, 500, 0],
  ['a cloud disk', 'nvme0n1', { 'device/model': 'Amazon Elastic Block Store' }, 500, 0],
  ['an empty card reader', 'sda', { removable: '1', size: '0' }, 500, 0],
  ['a loop device', 'loop0', {}, 500, 0],
])('%s', async (_, name, files, gigabytes, count) => {
  expect(await after(Array(3).fill(gigabytes), name, files)).toHaveLength(count)
})
