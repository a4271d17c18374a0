import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { EventInput } from '../../../../api/client/event/event-sink.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { messageOf } from '../../../../test/lab/failure.ts'
import { EarlyPurges } from '../../disk-space/early-purges.ts'
import { DiskSpaceOwner } from '../../disk-space/owner.ts'
import type { DiskSpace } from '../../disk-space/policy.ts'
import { defaultHardThresholds, parseThreshold } from '../../model/eviction-thresholds.ts'
import { VolumeTrash } from './trash.ts'
import { excessVolume, maxTrashedVolumes } from './trash-policy.ts'

const dayMs = 86_400_000
const thresholds = defaultHardThresholds.map((text) => parseThreshold(text))
let directory: string
let trash: VolumeTrash
let owner: DiskSpaceOwner
let dateMs: number
let runningMs: number
let disk: DiskSpace
let events: EventInput[]

function restart(): void {
  runningMs = 0
  const earlyPurges = new EarlyPurges(join(directory, 'purges.json'), { nowMs: () => dateMs })
  const disks = { dataDirectory: directory, thresholds, holders: () => [trash], diskSpace: async () => disk }
  owner = new DiskSpaceOwner({ ...disks, isAwaited: () => false, earlyPurges, log: silentLogger })
  trash = new VolumeTrash(directory, {
    nodeName: 'one',
    log: silentLogger,
    clock: { nowMs: () => dateMs, monotonicMs: () => runningMs },
    events: { record: (event) => events.push(event) },
    earlyPurges,
  })
}

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-trash-'))
  dateMs = 20_000 * dayMs
  disk = { bsize: 1, blocks: 1000, bavail: 100, files: 0, ffree: 0 }
  events = []
  restart()
})
afterEach(() => rmSync(directory, { recursive: true }))

async function add(volume: string, text = 'orders'): Promise<void> {
  mkdirSync(join(directory, volume))
  writeFileSync(join(directory, volume, 'file'), text)
  runningMs++
  await trash.add({ volume })
}

async function keptAfter(days: number): Promise<string[]> {
  runningMs += days * dayMs
  await trash.maintain()
  await owner.maintain()
  return trash.list().map(({ id }) => id)
}

test('a volume expires after 7 days of running, across restarts and whatever the date', async () => {
  await add('a')
  dateMs += 1000 * dayMs
  expect(await keptAfter(4)).toEqual(['a'])
  restart()
  expect(await keptAfter(2.9)).toEqual(['a'])
  expect(await keptAfter(0.2)).toEqual([])
  expect(readdirSync(directory)).toEqual([])
})

test('a shortage of space or inodes purges the oldest volumes, and no more than needed', async () => {
  for (const name of ['c', 'b', 'a']) await add(name)
  restart()
  expect(await owner.maintain()).toBe(false)
  disk.bavail = 99
  expect(await keptAfter(0)).toEqual(['b', 'a'])
  expect(events).toMatchObject([{ type: 'Warning', reason: 'VolumePurged' }])
  disk = { ...disk, bavail: 500, files: 1000, ffree: 99 }
  expect(await keptAfter(1)).toEqual(['a'])
  await trash.purge('a')
  expect(owner.earlyPurges.warnings.map(({ subject }) => subject)).toEqual(['c'])
})

test('interrupted changes are cleaned up, and a damaged record loses no data', async () => {
  for (const name of ['purging', 'moving', 'damaged']) await add(name)
  rmSync(join(directory, '.trash/purging/record.json'))
  renameSync(join(directory, '.trash/moving/data'), join(directory, 'moving'))
  writeFileSync(join(directory, '.trash/damaged/record.json'), '{')
  restart()
  expect(await keptAfter(0)).toEqual(['damaged'])
  await trash.takeOut('damaged')
  expect(readdirSync(directory).sort()).toEqual(['damaged', 'moving'])
})

test('two volumes of one name are both kept, and neither replaces the other', async () => {
  await add('a', 'first')
  await add('a', 'second')
  await trash.takeOut('a.2')
  expect(await messageOf(trash.takeOut('a'))).toContain('exists again')
  expect(await messageOf(trash.purge('../a'))).toContain('is not in the trash')
  expect(readFileSync(join(directory, 'a/file'), 'utf8')).toBe('second')
})

test('at the limit, the namespace with the most volumes loses its oldest', () => {
  const all = Array.from({ length: maxTrashedVolumes + 1 }, (_, at) => ({
    id: `${at}`,
    volume: '',
    remainingMs: 1,
    owner: { namespace: at === 0 ? 'shop' : 'builds', name: '' },
  }))
  expect(excessVolume(all)?.id).toBe('1')
  expect(excessVolume(all.slice(1))).toBeUndefined()
})
