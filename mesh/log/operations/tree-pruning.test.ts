import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type Hypercore from 'hypercore'
import type CoreStorage from 'hypercore-storage'
import { Random } from '../../../test/random/random.ts'
import { silentLogger } from '../../logger/logger.ts'
import { openStorage } from '../storage.ts'
import { fetchBlocks } from './fetch-operations.ts'
import { floorOf, openOperationsCoreIn, raiseFloor } from './operations-core.ts'
import { TreePruning } from './tree-pruning.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-tree-pruning-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const stretchBlocks = 32
const textOf = (index: number) => Buffer.from(`block ${index}`)
const textsOf = (count: number) => Array.from({ length: count }, (_, index) => textOf(index))

async function withCore(act: (core: Hypercore, storage: CoreStorage) => Promise<void>): Promise<void> {
  const storage = openStorage(mkdtempSync(join(root, 'core-')), silentLogger)
  const core = await openOperationsCoreIn(storage, new Uint8Array(32).fill(7), 1)
  await act(core, storage)
  await core.close()
  await storage.close()
}

async function keysIn({ db }: CoreStorage): Promise<number> {
  let keys = 0
  for await (const _ of db.iterator({ gte: Buffer.alloc(0), lt: Buffer.from([255]) })) keys++
  return keys
}

/** Clears these blocks as one run of retention does, in ranges. */
async function clear(core: Hypercore, pruning: TreePruning, blocks: readonly number[]): Promise<void> {
  const ranges = blocks.map((block) => [block, block + 1] as const)
  for (const [first, end] of ranges) await core.clear(first, end)
  await raiseFloor(core, Math.max(await floorOf(core), ranges.at(-1)?.[1] ?? 0))
  await pruning.prune(ranges, await floorOf(core))
}

test('whatever is cleared, in whichever order: what is kept can be proven to a peer without any of it', async () => {
  const random = new Random(Number(process.env.SEED ?? 11))
  await withCore(async (core) => {
    const pruning = new TreePruning(core, stretchBlocks)
    const kept = new Set<number>()
    while (core.length < 600) {
      const count = random.integer(1, 60)
      for (let at = 0; at < count; at++) kept.add(core.length + at)
      await core.append(textsOf(core.length + count).slice(core.length))
      const due = [...kept].filter((block) => block < core.length - 10 && random.chance(0.4))
      for (const block of due) kept.delete(block)
      await clear(core, pruning, due)
    }
    await withCore(async (peer) => {
      await raiseFloor(peer, core.length - 10)
      const wanted = [...kept].filter((block) => block < core.length - 10)
      await fetchBlocks(peer, core.replicate(true), wanted)
      for (const block of kept) expect(`${await peer.get(block, { wait: false })}`).toBe(`block ${block}`)
    })
  })
}, 60_000)

test('a peer of any length can go on, also where the tree that it stands on is gone', async () => {
  await withCore(async (core) => {
    const pruning = new TreePruning(core, stretchBlocks)
    await core.append(textsOf(300))
    // One in fifty stays.
    await clear(
      core,
      pruning,
      Array.from({ length: 290 }, (_, block) => block).filter((block) => block % 50 !== 0),
    )
    for (const length of [1, 3, 6, 41, 127, 200, 255, 263, 289, 290, 291, 299]) {
      await withCore(async (peer) => {
        await peer.append(textsOf(length))
        await raiseFloor(peer, 290)
        await fetchBlocks(peer, core.replicate(true))
        expect(peer.length).toBe(300)
        expect(`${await peer.get(299, { wait: false })}`).toBe('block 299')
      })
    }
  })
}, 60_000)

test('a peer that asks from a pruned length holds no other up, and goes on once it has raised its floor', async () => {
  await withCore(async (core) => {
    await core.append(textsOf(300))
    await clear(core, new TreePruning(core, stretchBlocks), [...Array(290).keys()])
    await withCore(async (peer) => {
      await peer.append(textsOf(263))
      const stream = core.replicate(true)
      const stalled = fetchBlocks(peer, stream).catch((error: Error) => error.message)
      await core.append(textOf(300))
      await withCore(async (other) => {
        await raiseFloor(other, 290)
        await fetchBlocks(other, core.replicate(true))
      })
      stream.destroy()
      expect(await stalled).toContain('disconnected or stalled')
      await raiseFloor(peer, 290)
      await fetchBlocks(peer, core.replicate(true))
      expect(`${await peer.get(300, { wait: false })}`).toBe('block 300')
    })
  })
}, 60_000)

test('a core of whose blocks the newest are kept takes no more room with time', async () => {
  await withCore(async (core, storage) => {
    const pruning = new TreePruning(core, stretchBlocks)
    const keys: number[] = []
    for (let length = 0; length < 1600; length += 100) {
      await core.append(textsOf(length + 100).slice(length))
      await clear(
        core,
        pruning,
        Array.from({ length: 100 }, (_, at) => length - 20 + at).filter((block) => block >= 0),
      )
      keys.push(await keysIn(storage))
    }
    // A root of each stretch that is gone is left.
    expect(keys.at(-1)! - keys[3]!).toBeLessThan(3 * (1200 / stretchBlocks))
  })
}, 60_000)
