import { expect, test } from 'bun:test'
import { silentLogger } from '../logger/logger.ts'
import { encodeFrame } from './frame.ts'
import type { BranchOptions } from './options.ts'
import { BranchStorage } from './storage.ts'
import { MemoryDisk } from './test/memory-disk.ts'

async function load(files: Record<string, Uint8Array>) {
  const disk = Object.assign(new MemoryDisk(), { maxDelayMs: 0 })
  for (const [name, bytes] of Object.entries(files)) disk.files.set(name, bytes)
  const main = { store: { revision: 1 } }
  const storage = new BranchStorage({ disk: disk.open(), logger: silentLogger, main } as BranchOptions)
  await storage.load()
  return { storage, files: disk.files }
}

const record = (revision: number) => ({ revision, timeMs: 1, data: Buffer.from('data') })
const header = encodeFrame({ format: 1, primary: 'a' })
const [first, second] = [encodeFrame([record(1)]), encodeFrame([record(2)])]
const whole = Buffer.concat([header, first, second])

test('a torn tail of any length is dropped, and overwritten by the next append', async () => {
  for (let length = 0; length < whole.length; length++) {
    const { storage, files } = await load({
      'j.journal': Buffer.concat([whole.subarray(0, length), Buffer.alloc(length % 2 ? 64 : 0)]),
    })
    expect([storage.recordCount, storage.damage]).toEqual([length < header.length + first.length ? 0 : 1, undefined])
    for (const revision of [1, 2]) await storage.append({ id: 'j', primary: 'a', records: [record(revision)] })
    expect(files.get('j.journal')).toEqual(whole)
  }
})

test('damage before the last frame is reported, and the file is kept', async () => {
  for (let offset = 0; offset < header.length + first.length; offset++) {
    const damaged = whole.map((byte, index) => (index === offset ? byte ^ 16 : byte))
    const { storage, files } = await load({ 'j.journal': damaged })
    expect(storage.damage).toContain('j.journal is damaged')
    expect(files.get('j.journal.damaged')).toHaveLength(whole.length)
  }
})

test('an incomplete base is not used', async () => {
  const { storage } = await load({ base: encodeFrame({ format: 1, revision: 9, count: 2 }) })
  expect(storage.holdings.base).toBe(1)
  expect(storage.damage).toContain('base is damaged')
})

test('a newer format is refused', async () => {
  await expect(load({ 'j.journal': encodeFrame({ format: 2 }) })).rejects.toThrow('upgrade this node')
})

test('a journal id must be a plain file name', async () => {
  const { storage } = await load({})
  await expect(storage.append({ id: 'a/b', primary: 'a', records: [record(1)] })).rejects.toThrow('invalid journal id')
})
