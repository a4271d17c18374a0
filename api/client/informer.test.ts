import { afterEach, beforeEach, expect, test } from 'bun:test'
import { silentLogger } from '../../mesh/logger/logger.ts'
import type { MemoryStore } from '../../mesh/store/test/memory.ts'
import type { LocalApi } from '../local/local-api.ts'
import { closeMemoryApi, openMemoryApi } from '../local/test/memory-api.ts'
import { ApiError } from '../object/api-error.ts'
import { configmaps } from '../schema/generated/resources.ts'
import type { ConfigMap } from '../schema/generated/types/core-v1.ts'
import type { Client, ResourceClient } from './client.ts'
import { createInformer } from './reflector.ts'
import { createWorkQueue } from './work-queue.ts'

let store: MemoryStore
let api: LocalApi
let client: Client
let maps: ResourceClient<ConfigMap>

beforeEach(async () => {
  ;({ store, api, client } = await openMemoryApi())
  maps = client.resource(configmaps, 'default')
})
afterEach(() => closeMemoryApi({ store, api, client }))

/** Records what the handlers are told, and lets a test wait for a line. */
function recorder() {
  const lines: string[] = []
  let wake = () => {}
  const note = (line: string) => {
    lines.push(line)
    wake()
  }
  const until = async (line: string) => {
    while (!lines.includes(line)) {
      await new Promise<void>((resolve) => {
        wake = resolve
      })
    }
  }
  const nameOf = (object: ConfigMap) => object.metadata?.name
  return {
    lines,
    until,
    handler: {
      added: (object: ConfigMap) => note(`+${nameOf(object)}`),
      updated: (before: ConfigMap, after: ConfigMap) =>
        note(`~${nameOf(after)} ${before.data?.a ?? ''}>${after.data?.a ?? ''}`),
      deleted: (object: ConfigMap) => note(`-${nameOf(object)}`),
    },
  }
}

test('an informer holds what is there and follows what comes', async () => {
  await maps.create({ metadata: { name: 'a', labels: { team: 'x' } } })
  const informer = createInformer(client, configmaps, { log: silentLogger })
  informer.addIndex('team', (object) => [object.metadata?.labels?.team ?? ''])
  const { handler, until, lines } = recorder()
  informer.addHandler(handler)
  await informer.synced()
  expect(informer.get('default/a')?.metadata?.name).toBe('a')
  const b = await maps.create({ metadata: { name: 'b', labels: { team: 'x' } }, data: { a: '1' } })
  await until('+b')
  expect(informer.byIndex('team', 'x')).toHaveLength(2)
  await maps.update({ ...b, metadata: { name: 'b' }, data: { a: '2' } })
  await until('~b 1>2')
  expect(informer.byIndex('team', 'x')).toHaveLength(1)
  await maps.delete('a')
  await until('-a')
  expect(informer.list('default').map((object) => object.metadata?.name)).toEqual(['b'])
  expect(Number(informer.resourceVersion)).toBe(store.revision)
  expect(lines).toEqual(['+a', '+b', '~b 1>2', '-a'])
  informer.stop()
})

/** A client whose watches end with this error after the first event. */
function failing(inner: Client, error: () => Error): Client {
  return {
    as: inner.as,
    fenced: inner.fenced,
    dependentsOf: inner.dependentsOf,
    resource(ref, namespace) {
      const resource = inner.resource(ref, namespace)
      return {
        ...resource,
        list: (options) => resource.list(options),
        async *watch(options) {
          for await (const event of resource.watch(options)) {
            yield event
            throw error()
          }
        },
      } as typeof resource
    },
  }
}

test('an informer survives watches that break or expire, without losing or doubling an event', async () => {
  let count = 0
  const flaky = failing(client, () => (++count % 2 === 0 ? new Error('cut') : new ApiError(410, 'Expired', 'too old')))
  const informer = createInformer(flaky, configmaps, { log: silentLogger, random: () => 0 })
  const { handler, until, lines } = recorder()
  informer.addHandler(handler)
  await informer.synced()
  for (const name of ['a', 'b', 'c']) await maps.create({ metadata: { name } })
  await maps.delete('b')
  await until('+c')
  await maps.create({ metadata: { name: 'd' } })
  await until('+d')
  expect(lines.filter((line) => line === '+a' || line === '+c' || line === '+d')).toHaveLength(3)
  expect(informer.get('default/b')).toBeUndefined()
  expect(informer.list()).toHaveLength(3)
  informer.stop()
})

test('a queue works on each key by one at a time, and again when it came meanwhile', async () => {
  const started: string[] = []
  const gate = Promise.withResolvers<void>()
  const done = Promise.withResolvers<void>()
  const queue = createWorkQueue({
    log: silentLogger,
    concurrency: 4,
    async work(key) {
      started.push(key)
      if (started.length === 2) queue.add('a')
      await gate.promise
      if (started.length === 3) done.resolve()
    },
  })
  for (const key of ['a', 'b', 'a', 'b']) queue.add(key)
  await Bun.sleep(0)
  expect(started).toEqual(['a', 'b'])
  gate.resolve()
  await done.promise
  expect(started).toEqual(['a', 'b', 'a'])
  await queue.stop()
  queue.add('late')
  expect(queue.length).toBe(0)
})

test('failed keys come again; a delayed key comes once, at the earlier time', async () => {
  let failures = 3
  const last = Promise.withResolvers<void>()
  const succeeded = Promise.withResolvers<void>()
  const worked: string[] = []
  const queue = createWorkQueue({
    log: silentLogger,
    baseDelayMs: 1,
    async work(key) {
      worked.push(key)
      if (key === 'fails' && failures-- > 0) throw new Error('not yet')
      if (key === 'fails') succeeded.resolve()
      if (key === 'last') last.resolve()
    },
  })
  queue.add('fails')
  queue.addAfter('late', 1_000_000)
  queue.addAfter('late', 1)
  queue.addAfter('last', 60)
  expect(queue.length).toBe(3)
  await Promise.all([last.promise, succeeded.promise])
  expect(worked.filter((key) => key === 'fails')).toHaveLength(4)
  expect(worked.filter((key) => key === 'late')).toHaveLength(1)
  await queue.stop()
})

test('a frugal informer holds no object, and knows each as it was', async () => {
  const { handler, until } = recorder()
  const informer = createInformer(client, configmaps, { log: silentLogger, isFrugal: true })
  informer.addHandler(handler)
  await informer.synced()
  for (let n = 0; n < 100; n++) await maps.create({ metadata: { name: `map-${n}` }, data: { a: '1' } })
  await until('+map-99')
  const seen = informer.list().map((object) => new WeakRef(object))
  // What a WeakRef names stays until the turn of the loop is over.
  await new Promise((resolve) => setImmediate(resolve))
  Bun.gc(true)
  expect(seen.filter((object) => object.deref()).length).toBeLessThan(50)
  await maps.patch('map-7', { data: { a: '2' } }, { type: 'merge' })
  await until('~map-7 1>2')
  expect(informer.get('default/map-8')?.data).toEqual({ a: '1' })
  informer.stop()
})

test('with keepsRead, only the objects that were read stay parsed, until they change', async () => {
  for (let n = 0; n < 100; n++) await maps.create({ metadata: { name: `map-${n}` }, data: { a: '1' } })
  const { handler, until } = recorder()
  const informer = createInformer(client, configmaps, { log: silentLogger, isFrugal: true, keepsRead: true })
  informer.addHandler(handler)
  await informer.synced()
  const all = informer.list().map((object) => new WeakRef(object))
  const read = Array.from({ length: 20 }, (_, n) => new WeakRef(informer.get(`default/map-${n}`)!))
  await new Promise((resolve) => setImmediate(resolve))
  Bun.gc(true)
  expect(read.filter((object) => object.deref())).toHaveLength(20)
  expect(all.filter((object) => object.deref()).length).toBeLessThan(70)
  await maps.patch('map-7', { data: { a: '2' } }, { type: 'merge' })
  await until('~map-7 1>2')
  expect(informer.get('default/map-7')?.data).toEqual({ a: '2' })
  informer.stop()
})
