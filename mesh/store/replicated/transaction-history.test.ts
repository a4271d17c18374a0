import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openLoneVoter, testVoter } from '../../log/test/lone-voter.ts'
import { silentLogger } from '../../logger/logger.ts'
import type { Revision } from '../store.ts'
import { TestNodes } from '../test/nodes.ts'
import { put } from '../test/put.ts'
import { rangeBelow } from '../view/operations.ts'
import { ReplicatedStore } from './replicated.ts'
import type { TransactionHistory } from './transaction-history.ts'

const minuteMs = 60_000
const root = mkdtempSync(join(tmpdir(), 'skein-past-test-'))
const clock = {
  ms: 1_000_000,
  nowMs: () => clock.ms,
  monotonicMs: () => clock.ms,
}
let store: ReplicatedStore
let past: TransactionHistory
let end: () => Promise<void>

/** What was committed, a minute after the other. */
const revisions: Record<string, Revision> = {}

async function commit(name: string, ...of: Parameters<typeof put>): Promise<void> {
  clock.ms += minuteMs
  revisions[name] = (await store.commit(put(...of))).revision
}

beforeAll(async () => {
  const log = await openLoneVoter({ directory: join(root, 'log'), ...testVoter, clock, logger: silentLogger })
  store = await ReplicatedStore.open({ log, viewFile: join(root, 'view.sqlite'), clock, logger: silentLogger })
  end = async () => {
    await store.close()
    await log.close()
  }
  past = store.past
  await commit('applied', 'a/sets/shop/web', '1', { message: 'apply web' })
  await commit('made', 'a/pods/shop/web-1', '1', { cause: revisions.applied })
  await commit('reported', 'a/pods/shop/web-1', 'runs', { class: 'transient' })
  await commit('counted', 'a/sets/shop/web', '1 runs', { cause: revisions.reported })
  await commit('other', 'b/c/test/web', '1')
  await commit('deleted', 'b/c/test/web', null)
})
afterAll(async () => {
  await end()
  rmSync(root, { recursive: true, force: true })
})

const revisionsOf = (places: { revision: Revision }[]) => places.map(({ revision }) => revision)
const shop = ['a/pods/shop/', 'a/sets/shop/'].map(rangeBelow)

test('durable transactions are found by key, newest first', async () => {
  const { applied, made, counted, other, deleted } = revisions as Record<string, number>
  const all = await past.before(store.revision + 1, 100)
  expect(revisionsOf(all)).toEqual([deleted!, other!, counted!, made!, applied!])
  expect(revisionsOf(await past.before(other!, 2))).toEqual([counted!, made!])
  expect(revisionsOf(await past.before(store.revision + 1, 100, shop))).toEqual([counted!, made!, applied!])
  expect(revisionsOf(await past.before(counted!, 1, shop))).toEqual([made!])
  expect(await past.read(all.at(-1)!)).toMatchObject({ message: 'apply web', author: { user: 'alice' } })
  expect(await past.changedKeys(shop, applied!, counted!, 9)).toEqual(['a/pods/shop/web-1', 'a/sets/shop/web'])
  expect(await past.prefixesBelow('', 2)).toEqual(['a/pods/', 'a/sets/', 'b/c/'])
})

test('one is found by its revision and by time', async () => {
  for (const [at, revision] of Object.values(revisions).entries()) {
    expect((await past.at(revision))?.revision).toBe(revision)
    expect((await past.until(1_000_000 + (at + 1.5) * minuteMs))?.revision).toBe(revision)
  }
  expect(await past.at(store.revision + 1)).toBeUndefined()
  expect(await past.until(1)).toBeUndefined()
})

test('behind a change is its cause; behind one that followed a report, what changed its key before', async () => {
  const behind = async (name: string, key: string) =>
    (await past.behind((await past.read((await past.at(revisions[name]!))!))!, key))?.revision
  expect(await behind('made', 'a/pods/shop/web-1')).toBe(revisions.applied!)
  expect(await behind('counted', 'a/sets/shop/web')).toBe(revisions.applied!)
  expect(await behind('applied', 'a/sets/shop/web')).toBeUndefined()
})

test('a value of then is read, also where what came later is no longer kept', async () => {
  const textAt = async (key: string, revision: Revision) => {
    const { value, isWhole } = (await past.valueAt(key, revision))!
    return [value && Buffer.from(value).toString(), isWhole]
  }
  const { reported, other, deleted } = revisions as Record<string, number>
  expect(await textAt('a/pods/shop/web-1', reported!)).toEqual(['runs', true])
  expect(await textAt('b/c/test/web', other!)).toEqual(['1', true])
  expect(await textAt('b/c/test/web', deleted!)).toEqual([null, true])
  clock.ms += 10 * minuteMs
  await store.commit(put('a/pods/shop/web-1', 'still runs', { class: 'transient' }))
  clock.ms += 10 * minuteMs
  await store.commit(put('a/pods/shop/web-1', 'ended', { class: 'transient' }))
  await store.retain()
  expect(await textAt('a/pods/shop/web-1', reported!)).toEqual(['1', false])
})

test('of a key that is older than the history, and was only reported on since, the last durable value stays', async () => {
  const key = 'a/pods/shop/web-1'
  const later = async (days: number) => {
    await commit('busy', 'c', '1')
    clock.ms += days * 1440 * minuteMs
    await commit('busy', 'c', '2')
    await store.retain()
  }
  await later(31)
  await commit('gone', key, null)
  await later(1)
  expect((await past.valueAt(key, revisions.gone! - 1))?.value).toEqual(Buffer.from('1'))
  await later(31)
  expect(await past.before(store.revision, 9, [{ from: key, to: key }])).toEqual([])
})

test('a node tells of the past without a majority', async () => {
  const nodes = new TestNodes(mkdtempSync(join(root, 'nodes-')))
  try {
    const [{ store }] = await Promise.all([nodes.start('1'), nodes.start('2'), nodes.start('3')])
    await nodes.voting('123')
    const { revision } = await store.commit(put('a', '1', { message: 'the last' }))
    await nodes.stop('2')
    await nodes.stop('3')
    const [newest] = await store.past.before(revision + 1, 1)
    expect(await store.past.read(newest!)).toMatchObject({ revision, message: 'the last' })
    expect((await store.past.valueAt('a', revision))?.value).toEqual(Buffer.from('1'))
  } finally {
    await nodes.close()
  }
}, 60_000)
