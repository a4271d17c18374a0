import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { keyPair } from 'hypercore-crypto'
import CoreStorage from 'hypercore-storage'
import * as keys from 'hypercore-storage/lib/keys.js'
import { testMembers } from '../../../test/lab/members.ts'
import { blockIndexOf, isHintKey } from '../../hypercore-store/core-keys.ts'
import { dataPointerOf, openCore } from './hypercore.ts'
import { blockPrefixAt } from './hypercore-storage.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-storage-internals-'))
const storage = new CoreStorage(directory)
const core = await openCore(storage, keyPair())
await core.append([Buffer.from('a'), Buffer.from('b')])
afterAll(async () => {
  await storage.close()
  rmSync(directory, { recursive: true })
})

testMembers('CoreStorage', () => storage, {
  'db.backend': ['object', 'is the engine of mesh/hypercore-store, and not the real rocksdb-native'],
  compact: ['function', 'removes deleted values from all files'],
})

testMembers('hypercore-storage/lib/keys.js', () => keys, {
  'core.data': ['function', "returns the first key of a core's data"],
  'core.block': ['function', 'returns the key of a block'],
})

test("createCoreStream lists core.dataPointer, or removeOrphans would delete that core's data", async () => {
  const listed = await Array.fromAsync(storage.createCoreStream())
  expect(listed.map((entry) => entry.core.dataPointer)).toEqual([dataPointerOf(core)])
})

test('the keys of blocks and hints have the layout that mesh/hypercore-store/core-keys.ts reads', async () => {
  const pointer = dataPointerOf(core)
  const entries = await Array.fromAsync(
    storage.db.iterator({ gte: keys.core.data(pointer), lt: keys.core.data(pointer + 1) }),
  )
  const stored = entries.map(({ key }) => key.toString('latin1'))
  expect(stored.filter((key) => key.startsWith(blockPrefixAt(pointer))).map(blockIndexOf)).toEqual([0, 1])
  expect(stored.filter(isHintKey)).toHaveLength(1)
})
