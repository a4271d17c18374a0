import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type LocalApi, startLocalApi } from '../../../../../api/local/local-api.ts'
import { secrets } from '../../../../../api/schema/generated/resources.ts'
import { systemClock } from '../../../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { TestNodes } from '../../../../../mesh/store/test/nodes.ts'
import { failureOf } from '../../../../../test/lab/failure.ts'
import { exported } from '../../../data/history/export/commits.ts'
import { Permissions, rootUser } from '../../../data/history/model/permissions.ts'
import { type QueryContext, queryContextOf } from '../../../data/history/model/query-context.ts'
import { changesOf, operationAt } from '../../../data/history/query/operation.ts'
import { log } from '../../../data/history/query/queries.ts'
import { reverse } from '../../../data/history/reversal/reversal.ts'
import { branchRules } from './branch-rules.ts'
import { createMap, dataOf, patchMap, put, TwoSides } from './test/two-sides.ts'

setDefaultTimeout(60_000)

const nodes = new TestNodes(mkdtempSync(join(tmpdir(), 'skein-merge-')))
const secret = (value: string) => ({ metadata: { name: 'key' }, data: { key: btoa(value) } })
let api: LocalApi
let inquiry: QueryContext

/** One change that merges and one that conflicts. */
async function diverged() {
  await using sides = await TwoSides.start()
  await createMap(sides, 'prices', { tea: '1' })
  const site = await sides.open()
  await patchMap(site, 'prices', { tea: '2' })
  await site.client.resource(secrets, 'shop').create(secret('of the site'))
  await sides.client.resource(secrets, 'shop').create(secret('of main'))
  return { journal: site.journal, entries: (await sides.store.list('')).entries }
}

beforeAll(async () => {
  const { journal, entries } = await diverged()
  const { store } = await nodes.start('1')
  for (const { key, value } of entries) await put(store, key, value)
  api = await startLocalApi({ store, clock: systemClock, log: silentLogger, peer: 'till' })
  const { registry } = api
  const authorizer = { authorize: () => ({ allowed: true, reason: '' }) }
  const rules = branchRules({ registry, authorizer, siteName: () => 'leeds', isMember: () => true })
  await rules.merge([journal], new AbortController().signal, () => {})
  inquiry = queryContextOf({ store, registry }, new Permissions(rootUser, store))
})

afterAll(async () => {
  await api.stop()
  await nodes.stop('1')
  rmSync(nodes.directory, { recursive: true })
})

const newest = async (object: string) =>
  (await log(inquiry, { namespace: 'shop', objects: [object], author: 'alice', limit: 1 })).operations[0]!

test("an object's history names the author, the site, the time and the Conflict", async () => {
  const origin = 'from site leeds, changed there at 2026-01-01T00:00:00Z by alice'
  expect((await newest('configmap/prices')).message).toBe(`merge configmaps shop/prices ${origin}`)
  expect((await newest('secret/key')).message).toStartWith(`hold secrets shop/key ${origin}; see Conflict key-`)
  expect((await log(inquiry, { author: 'system:skein:merge', isAll: true, limit: 10 })).operations).toEqual([])
})

test('neither diffs nor exports show marks or a held Secret', async () => {
  const hold = await operationAt(inquiry, (await newest('secret/key')).revision)
  expect(await Array.fromAsync(changesOf(inquiry, hold, true))).toEqual([])
  const text = JSON.stringify(await Array.fromAsync(exported(inquiry, { secrets: true })))
  expect(text).toContain(btoa('of main'))
  for (const hidden of [btoa('of the site'), 'branch/']) expect(text).not.toContain(hidden)
})

test('undo reverts a merged change, and leaves marks and Conflicts alone', async () => {
  const undo = async (object: string) => reverse(inquiry, { revision: (await newest(object)).revision }, {})
  const { entries } = await inquiry.store.list('branch/')
  await undo('configmap/prices')
  expect(await dataOf({ client: api.client('bob') }, 'prices')).toEqual({ tea: '1' })
  expect(String(await failureOf(undo('secret/key')))).toContain('was held')
  expect((await inquiry.store.list('branch/')).entries).toEqual(entries)
})
