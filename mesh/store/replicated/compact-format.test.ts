import { afterAll, expect, spyOn, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filesWithMarker } from '../../../test/lab/marker-search.ts'
import { Random } from '../../../test/random/random.ts'
import { compactStorageLevel } from '../../log/codec/feature-level.ts'
import { openLoneVoter, testVoter } from '../../log/test/lone-voter.ts'
import { silentLogger } from '../../logger/logger.ts'
import { decodeRows } from '../image/image.ts'
import { classIn } from '../operation.ts'
import type { Listing, StoreWatch, Transaction } from '../store.ts'
import { put } from '../test/put.ts'
import { ReplicatedStore } from './replicated.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-compact-format-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const transient = { class: 'transient' } as const
const retention = { transientMs: 300_000, durableMs: 3600_000 }
const text = (value: unknown) => value && Buffer.from(value as Uint8Array).toString()
const times = <T>(length: number, make: (at: number) => T) => Array.from({ length }, (_, at) => make(at))
let nowMs = 1_000_000
const shared = { clock: { nowMs: () => nowMs, monotonicMs: () => nowMs }, logger: silentLogger }

async function open({ directory = mkdtempSync(join(root, 'node-')), level = compactStorageLevel } = {}) {
  const log = await openLoneVoter({ directory: join(directory, 'log'), ...testVoter, ...shared, batchClassOf: classIn })
  const store = await ReplicatedStore.open({ log, viewFile: join(directory, 'view.sqlite'), retention, ...shared })
  await log.raiseFeatureLevel(level)
  return {
    directory,
    log,
    store,
    /** Returns the index of the last block. */
    async commitAll(transactions: Transaction[]) {
      await Promise.allSettled(transactions.map((transaction) => store.commit(transaction)))
      return log.length - 1
    },
    async retainAfter(ms: number) {
      nowMs += ms + 1
      await store.commit(put('time', ''))
      await store.retain()
    },
    close: () => store.close().then(() => log.close()),
  }
}

test('concurrent writes share one block per class, but only from the feature level on', async () => {
  const { log, commitAll, close } = await open({ level: compactStorageLevel - 1 })
  const blocksFor = async (transactions: Transaction[]) => -log.length + (await commitAll(transactions)) + 1
  const mixed = () => times(20, (at) => put(`k${at}`, 'v', at % 2 ? transient : {}))
  expect(await blocksFor(mixed())).toBe(20)
  await log.raiseFeatureLevel(compactStorageLevel)
  expect(await blocksFor(mixed())).toBe(2)
  expect(await blocksFor(times(257, (at) => put(`k${at}`, '')))).toBe(2)
  expect(await blocksFor(times(6, (at) => put(`k${at}`, 'x'.repeat(30_000))))).toBe(3)
  await close()
})

test('a watch keeps up when more writes are delivered at once than the store keeps events for', async () => {
  const { directory, log, commitAll, close } = await open()
  for (let round = 0; round < 5; round++) await commitAll(times(4000, () => put('k', '')))
  const count = async (watch: StoreWatch) => {
    let seen = 0
    for await (const { events } of watch) seen += events.length
    return seen
  }
  let seen: Promise<number> | undefined
  const opening = (store: ReplicatedStore) => {
    seen = count(store.watch('', 0))
  }
  const behind = await ReplicatedStore.open({ log, viewFile: join(directory, 'behind.sqlite'), ...shared, opening })
  await behind.past.flush()
  await behind.close()
  expect(await seen).toBe(20_000)
  await close()
}, 120_000)

test('the view has no copy of a value, and therefore flushes the log before it is written', async () => {
  const node = await open()
  await node.commitAll([put('a', 'the-only-copy'), put('b', '')])
  const { directory } = node
  const flush = spyOn(node.log, 'flush')
  await node.store.past.flush()
  expect(flush).toHaveBeenCalled()
  await node.close()
  expect(filesWithMarker(directory, 'the-only-copy').filter((file) => file.includes('view'))).toEqual([])
  const reopened = await open({ directory })
  expect(text((await reopened.store.get('a'))?.value)).toBe('the-only-copy')
  await reopened.close()
})

test.each([
  ['transient', retention.transientMs],
  ['durable', retention.durableMs],
] as const)('one surviving %s write does not keep its block, and keeps its own history', async (kind, keptMs) => {
  const node = await open()
  const writes = (count: number, value: string) => times(count, (at) => put(`k${at}`, value, { class: kind }))
  const block = await node.commitAll(writes(10, 'old'))
  await node.commitAll(writes(9, 'new'))
  await node.retainAfter(keptMs / 2)
  expect(await node.log.get(block)).toBeDefined()
  await node.retainAfter(keptMs / 2)
  expect(await node.log.get(block)).toBeUndefined()
  await node.close()

  const { store, retainAfter, close } = await open(node)
  expect(text((await store.get('k9'))?.value)).toBe('old')
  expect(await store.history('k9')).toMatchObject([{ author: { user: 'alice' } }])
  const hasMoved = async () => (await Array.fromAsync(store.image(true))).some(({ kind }) => kind === 'moved')
  expect(await hasMoved()).toBe(true)
  await store.commit(put('k9', 'new', { class: kind }))
  await retainAfter(keptMs)
  expect(await hasMoved()).toBe(false)
  await close()
})

test('an image keeps its moment while the blocks of its values are cleared', async () => {
  const { store, log, commitAll, retainAfter, close } = await open()
  const block = await commitAll([put('a', 'then', transient)])
  const image = store.image(false)
  await Promise.all([image.next(), commitAll([put('a', 'now', transient)])])
  await retainAfter(retention.transientMs)
  expect(await log.get(block)).toBeUndefined()
  expect((await Array.fromAsync(image)).flatMap(decodeRows).map((row) => text(row[1]))).toEqual(['then'])
  await close()
})

test('erasing keeps the rest of a block and the current values of an erased write, and finds moved writes', async () => {
  const node = await open()
  const both = put('x', 'password-1')
  await node.commitAll([
    { ...both, changes: [...both.changes, ...put('beside', 'kept').changes] },
    put('y', 'password-2'),
    put('other', 'kept'),
  ])
  await node.commitAll([put('x', null), put('y', null)])
  for (const marker of ['password-1', 'password-2'])
    await node.store.past.erase(node.log, ({ changes }) => changes.some(({ value }) => text(value) === marker))
  await node.close()
  expect(filesWithMarker(node.directory, 'password-')).toEqual([])
  const { store, close } = await open(node)
  expect((await store.list('')).entries.map(({ key, value }) => `${key} ${text(value)}`)).toEqual([
    'beside kept',
    'other kept',
  ])
  expect(await store.history('other')).toHaveLength(1)
  await close()
})

function randomWrite(random: Random): Transaction {
  const key = () => `${random.pick(['k', 'é', '😀'])}${random.below(random.pick([3, 30]))}`
  const change = () => {
    if (random.chance(0.2)) return { key: key(), value: null }
    return {
      key: key(),
      value: Buffer.from('v'.repeat(random.below(900))),
      ttlMs: random.chance(0.1) ? 1e6 : undefined,
    }
  }
  const preconditions = random.chance(0.2) ? [{ key: key(), revision: 0 }] : []
  return put('', '', {
    class: random.pick(['durable', 'transient']),
    preconditions,
    changes: times(random.integer(1, 3), change),
  })
}

test.each(times(Number(process.env.SEEDS ?? 3), (seed) => seed + 1))(
  'the state and its recent past survive the raise to batches, retention and restarts (seed %d)',
  async (seed) => {
    const random = new Random(seed)
    const shown = ({ entries }: Listing) =>
      entries.map(({ key, value, revision, created }) => [key, value.length, revision, created])
    let node = await open({ level: 1 })
    for (let round = 0; round < 30; round++) {
      const earlier = await node.store.list('')
      const raised = round === 6 && node.log.raiseFeatureLevel(compactStorageLevel)
      await Promise.all([raised, node.commitAll(times(random.integer(1, 40), () => randomWrite(random)))])
      await node.retainAfter(1000)
      expect(shown(await node.store.list('', { at: earlier.revision }))).toEqual(shown(earlier))
      await node.retainAfter(random.below(900_000))
      if (random.chance(0.7)) continue
      const before = await node.store.list('')
      await node.close()
      node = await open({ directory: node.directory, level: 1 })
      expect(await node.store.list('')).toEqual(before)
    }
    expect(node.store.compacted).toBeGreaterThan(0)
    await node.close()
  },
  120_000,
)
