import { afterAll, expect, spyOn, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import Hypercore from 'hypercore'
import { keyPair } from 'hypercore-crypto'
import CoreStorage from 'hypercore-storage'
import { testMembers } from '../../../test/lab/members.ts'
import {
  beginDownload,
  bitfieldOf,
  closeCore,
  identityOf,
  keepTreeOnClear,
  openCore,
  treeWriteOf,
} from './hypercore.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-hypercore-internals-'))
const storage = new CoreStorage(directory)
const untouched = new Hypercore(storage, identityOf(keyPair()))
await untouched.ready()
afterAll(async () => {
  await storage.close()
  rmSync(directory, { recursive: true })
})

testMembers('Hypercore', () => untouched, {
  'core.autoClose': ['boolean', 'decides whether closing a core closes its storage'],
  'core.close': ['function', 'closes the state behind the sessions'],
  'core.flushHints': ['function', 'writes the hints'],
  'core.bitfield.get': ['function', 'says whether a block is stored'],
  'core.bitfield.hasSet': ['function', 'says whether a range has a block'],
  'core.bitfield.firstSet': ['function', 'finds the next stored block'],
  'core.bitfield.firstUnset': ['function', 'finds the next missing block'],
  'core.replicator.setPushOnly': ['function', "stops taking a peer's blocks and length"],
  'core.replicator.eagerUpgrade': ['boolean', "decides whether the length follows a peer's"],
  'core.state.createWriteBatch': ['function', 'starts the write of `clear`'],
  'core.state.storage.write': ['function', 'starts a write that can delete tree nodes'],
  'core.state.storage.core.dataPointer': ['number', "is part of the keys of the core's blocks"],
})

async function eightBlocks(): Promise<Hypercore> {
  const core = await openCore(storage, keyPair())
  await core.append(Array.from({ length: 8 }, () => Buffer.from('block')))
  return core
}

async function treeNodesOf({ core }: Hypercore): Promise<number> {
  const stored = core.state.storage as unknown as { createTreeNodeStream(): AsyncIterable<unknown> }
  return (await Array.fromAsync(stored.createTreeNodeStream())).length
}

test('core.autoClose = false keeps the storage open when a core is closed or purged', async () => {
  await closeCore(await eightBlocks())
  await (await eightBlocks()).purge()
  expect((await eightBlocks()).length).toBe(8)
})

test('core.bitfield takes a start and a length, and firstSet returns -1 at the end', async () => {
  const core = await eightBlocks()
  await core.clear(2, 5)
  const bits = bitfieldOf(core)
  expect([bits.get(1), bits.get(2), bits.hasSet(2, 3), bits.hasSet(2, 4)]).toEqual([true, false, false, true])
  expect([bits.firstUnset(0), bits.firstUnset(5), bits.firstSet(2), bits.firstSet(8)]).toEqual([2, 8, 5, -1])
})

test('core.state.createWriteBatch lets keepTreeOnClear stop every deletion of `clear`, and none of `truncate`', async () => {
  const core = await eightBlocks()
  keepTreeOnClear(core)
  await core.clear(0, 4)
  await core.clear(4)
  expect([await treeNodesOf(core), await core.has(4)]).toEqual([15, false])
  await core.truncate(0, { fork: core.fork })
  expect(await treeNodesOf(core)).toBe(0)
})

test('core.state.storage.write().deleteTreeNodeRange deletes tree nodes, without the end', async () => {
  const core = await eightBlocks()
  const write = treeWriteOf(core)
  write.deleteTreeNodeRange(0, 3)
  await write.flush()
  expect(await treeNodesOf(core)).toBe(12)
})

test('core.flushHints is the only way in which a download writes hints', async () => {
  const pair = keyPair()
  const source = new Hypercore(join(directory, 'source'), identityOf(pair))
  await source.append([Buffer.from('a'), Buffer.from('b')])
  const core = await openCore(storage, pair)
  const setHints = spyOn(Object.getPrototypeOf(treeWriteOf(core)), 'setHints')
  const endDownload = beginDownload(core)
  const stream = source.replicate(true)
  stream.pipe(core.replicate(false)).pipe(stream)
  core.once('peer-add', core.findingPeers())
  await core.update({ wait: true, force: true })
  await core.download({ start: 0, end: 2 }).done()
  // The source has the same class of writes, and stores how much its peer has.
  const own = setHints.mock.contexts.filter(
    (write) => (write as { core: unknown }).core === core.core.state.storage.core,
  )
  setHints.mockRestore()
  endDownload()
  stream.destroy()
  await source.close()
  expect(own).toEqual([])
})
