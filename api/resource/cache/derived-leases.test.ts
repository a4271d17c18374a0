import { afterEach, beforeEach, expect, test } from 'bun:test'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../mesh/store/test/memory.ts'
import { LivenessWriter } from '../../local/liveness-writer.ts'
import { type LocalApi, startLocalApi } from '../../local/local-api.ts'
import { derivedRenewalAnnotation, nodeLeaseNamespace as namespace } from '../../object/node-lease.ts'
import { microTimestamp } from '../../object/time.ts'
import { leases, namespaces } from '../../schema/generated/resources.ts'
import { listObjects } from '../read/list.ts'
import { watchObjects } from '../read/watch.ts'
import { ItemFilter, type Selection } from '../selection/filter.ts'
import { livenessKey } from './liveness-record.ts'

let store: MemoryStore
let api: LocalApi
const started: LocalApi[] = []

async function startNode(): Promise<LocalApi> {
  started.push(await startLocalApi({ store, clock: systemClock, log: silentLogger, peer: `p${started.length}` }))
  return started.at(-1)!
}

const client = () => api.client('alice').resource(leases, namespace)
const at = (seconds: number) => microTimestamp(seconds * 1000)

beforeEach(async () => {
  store = new MemoryStore({ clock: systemClock })
  api = await startNode()
  await api
    .client('alice')
    .resource(namespaces)
    .create({ metadata: { name: namespace } })
  for (const name of ['c', 'a', 'b', 'stock']) {
    const annotations = name === 'stock' ? undefined : { [derivedRenewalAnnotation]: 'true', renewTime: 'text' }
    await client().create({ metadata: { name, annotations }, spec: { renewTime: at(1) } })
  }
})

afterEach(async () => {
  for (const one of started.splice(0)) await one.stop()
  await store.close()
})

async function renew(seconds: number, alive = ['a', 'b', 'c']): Promise<number> {
  await new LivenessWriter(api.registry, 1).renew(new Set(alive), seconds * 1000)
  return store.revision
}

async function listed({ registry }: LocalApi, revision?: number) {
  const exact = revision === undefined ? {} : { resourceVersion: String(revision), resourceVersionMatch: 'Exact' }
  const { items } = await listObjects(registry, registry.definitionOf(leases), { namespace, ...exact })
  return items.map((item) => JSON.parse(item.json().toString()))
}

function watched({ registry }: LocalApi, after: number, selection: Partial<Selection> = {}) {
  const filter = new ItemFilter({ namespace, ...selection })
  const watch = watchObjects(registry, registry.definitionOf(leases), filter, { after })
  const events = watch.take(100).map(({ type, item }) => `${type} ${item.name} ${item.revision}`)
  watch.close()
  return events
}

test('the record renews annotated Leases, and a silent node keeps its last renewal', async () => {
  const created = store.revision
  const first = await renew(30)
  expect((await store.get(livenessKey))!.value.length).toBeLessThan(40)
  await renew(60, ['a', 'c'])
  const third = await renew(90, ['a', 'c'])
  const shown = (await listed(api)).map(({ metadata, spec }) => [spec.renewTime, Number(metadata.resourceVersion)])
  expect(shown).toEqual([
    [at(90), third],
    [at(30), first],
    [at(90), third],
    [at(1), created],
  ])
})

test('a node that starts later serves the same Leases, events and past lists', async () => {
  const created = store.revision
  const first = await renew(30)
  const before = await listed(api)
  await client().patch('a', { metadata: { labels: { x: 'y' } } }, { type: 'merge' })
  await renew(60, ['a', 'c'])
  await client().delete('c')
  const later = await startNode()
  expect(await listed(later)).toEqual(await listed(api))
  expect(watched(api, created)).toHaveLength(7)
  expect(watched(later, created)).toEqual(watched(api, created))
  expect(await listed(later, first)).toEqual(before)
})

test('a watch that resumes within a revision gets the rest of it, but not after a list', async () => {
  const revision = await renew(30)
  expect(watched(api, revision)).toEqual([`MODIFIED b ${revision}`, `MODIFIED c ${revision}`])
  expect(watched(api, revision, { name: 'b' })).toEqual([])
  await listed(api)
  expect(watched(api, revision)).toEqual([])
})

test('update and delete accept the derived resourceVersion and refuse an earlier one', async () => {
  await renew(30)
  const old = await client().get('a')
  await renew(60)
  await expect(client().update({ ...old, spec: { holderIdentity: 'x' } })).rejects.toMatchObject({ reason: 'Conflict' })
  const lease = await client().get('a')
  const updated = await client().update({ ...lease, spec: { ...lease.spec, holderIdentity: 'x' } })
  expect(updated.spec).toEqual({ holderIdentity: 'x', renewTime: at(60) })
  expect(await client().get('a')).toEqual(updated)
  const { resourceVersion } = (await client().get('b')).metadata!
  await client().delete('b', { preconditions: { resourceVersion } })
  await renew(90)
  expect((await listed(api)).map(({ metadata }) => metadata.name)).toEqual(['a', 'c', 'stock'])
})

test('a patch that a renewal overtakes does not set renewTime back', async () => {
  await renew(30)
  const commit = store.commit.bind(store)
  store.commit = async (transaction) => {
    store.commit = commit
    await renew(60)
    return commit(transaction)
  }
  await client().patch('a', { metadata: { labels: { x: 'y' } } }, { type: 'merge' })
  expect((await client().get('a')).spec?.renewTime).toBe(at(60))
})

test('a stored renewTime that is later than the record stays', async () => {
  await client().patch('a', { spec: { renewTime: at(31) } }, { type: 'merge' })
  await renew(30)
  expect((await client().get('a')).spec?.renewTime).toBe(at(31))
})
