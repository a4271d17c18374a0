import { expect, test } from 'bun:test'
import { inFakeTime } from '../branch/test/fake-time.ts'
import { MemoryDisk } from '../branch/test/memory-disk.ts'
import { LogFile, markOutdated } from './log-file.ts'
import { empty, entry, logOf } from './test/stored.ts'

const scene = (title: string, run: (file: LogFile, disk: MemoryDisk) => Promise<void>) =>
  test(title, () =>
    inFakeTime(1, async () => {
      const disk = new MemoryDisk()
      await run(await LogFile.create(disk.open(), logOf('ab')), disk)
    }),
  )
const indexesOn = async (disk: MemoryDisk) =>
  (await LogFile.open(disk.open()))?.stored.entries.map(({ index }) => index)

scene(
  'damage before the last write makes the file unusable, but an interrupted last write does not',
  async (file, disk) => {
    await file.append({ entries: [entry(2)] })
    const { length } = disk.files.get('log')!
    await file.append({ entries: [entry(3)] })
    const whole = disk.files.get('log')!
    for (let offset = 0; offset < length; offset += 7) {
      disk.files.set('log', whole.with(offset, whole[offset]! ^ 1))
      expect(await indexesOn(disk)).toBeUndefined()
    }
    disk.files.set('log', whole.subarray(0, 10))
    expect(await indexesOn(disk)).toBeUndefined()
    disk.files.set('log', whole.subarray(0, -1))
    await (await LogFile.open(disk.open()))!.append({ entries: [entry(4)] })
    expect(await indexesOn(disk)).toEqual([2, 4])
  },
)

scene(
  'the vote, the commit index and a truncation are durable, and a failed write changes nothing',
  async (file, disk) => {
    const hardState = { term: 2, votedFor: 'b/1' }
    await file.rewrite(logOf('abc'))
    await file.append({ hardState, entries: [entry(2), entry(3)], commit: 2 })
    await file.append({ truncateFrom: 3 })
    disk.isFull = true
    for (const write of [() => file.append({ commit: 3 }), () => file.rewrite(empty)])
      expect(await write().catch(String)).toContain('ENOSPC')
    for (const { stored } of [file, (await LogFile.open(disk.open()))!])
      expect(stored).toMatchObject({ ...logOf('abc'), hardState, entries: [{ index: 2 }], commit: 2 })
  },
)

scene('an outdated file stays unusable until it is replaced, and a copy is kept', async (_, disk) => {
  const old = disk.files.get('log')
  await markOutdated(disk.open())
  const slow = disk.open()
  const replace: typeof slow.replace = async (name, chunks) => {
    expect([disk.files.has('log.replaced'), await indexesOn(disk)]).toEqual([name === 'log', undefined])
    await slow.replace(name, chunks)
  }
  await LogFile.create({ ...slow, replace }, empty)
  expect(await indexesOn(disk)).toEqual([])
  await LogFile.create(disk.open(), empty)
  expect(disk.files.get('log.replaced')).toEqual(old)
  disk.files.clear()
  await markOutdated(disk.open())
  expect([disk.files.size, await indexesOn(disk)]).toEqual([0, undefined])
})

scene('compaction waits until the file is much larger than its records', async (file) => {
  await file.rewrite({ ...empty, records: 'x'.repeat(100_000) })
  expect(file.needsCompaction).toBe(false)
  await file.append({ entries: [entry(2, 'x'.repeat(240_000))] })
  expect(file.needsCompaction).toBe(true)
})
