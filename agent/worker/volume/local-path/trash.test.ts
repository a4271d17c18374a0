import { afterEach, beforeEach, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { EventInput } from '../../../../api/client/event/event-sink.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { messageOf } from '../../../../test/lab/failure.ts'
import { VolumeTrash } from './trash.ts'

const dayMs = 86_400_000
let directory: string
let trash: VolumeTrash
let dateMs: number
let runningMs: number
let events: EventInput[]

function restart(): void {
  runningMs = 0
  trash = new VolumeTrash(directory, {
    nodeName: 'one',
    log: silentLogger,
    clock: { nowMs: () => dateMs, monotonicMs: () => runningMs },
    events: { record: (event) => events.push(event) },
  })
}

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-trash-'))
  dateMs = 20_000 * dayMs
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
  expect(events).toMatchObject([{ reason: 'VolumePurged' }])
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
