import { afterEach, beforeEach, expect, spyOn, test } from 'bun:test'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../mesh/store/test/memory.ts'
import { atPath, ItemFilter, type Selection } from '../selection/filter.ts'
import { Cache } from './cache.ts'
import type { Item } from './item.ts'

const prefix = 'registry/core/configmaps/'
/** Room for two objects. */
const maxPlainBytes = 5000
let store: MemoryStore
let cache: Cache
let counter = 0

async function startCache(): Promise<void> {
  cache = new Cache(store, silentLogger, undefined, maxPlainBytes)
  await cache.start()
  await new Promise(setImmediate)
}

beforeEach(() => {
  store = new MemoryStore({ clock: systemClock })
  return startCache()
})
afterEach(async () => {
  await cache.stop()
  await store.close()
})

const objectOf = (name: string, metadata: object = {}) => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: { name, managedFields: [{ manager: 'test' }], labels: { app: name }, ...metadata },
  data: { owner: `of-${name}`, text: 'größe '.repeat(250) },
})

async function write(name: string, object: object | null = objectOf(name)): Promise<void> {
  const { revision } = await store.commit({
    id: { origin: 'test', counter: ++counter },
    class: 'durable',
    author: { user: 'test', peer: 'p' },
    preconditions: [],
    changes: [{ key: `${prefix}ns/${name}`, value: object && Buffer.from(JSON.stringify(object)) }],
  })
  await cache.waitFor(revision)
  await new Promise(setImmediate)
}

async function writeAll(names: string): Promise<void> {
  for (const name of names) await write(name)
}

const items = (): Item[] => cache.of(prefix).list()

function decompressionsOf(read: () => unknown): number {
  const decompress = spyOn(Bun, 'zstdDecompressSync')
  try {
    read()
    return decompress.mock.calls.length
  } finally {
    decompress.mockRestore()
  }
}

/** Needs at least two compressed items, because the value that was read last stays decompressed. */
function compressedNames(): string {
  for (const item of items()) item.json()
  return items()
    .filter((item) => decompressionsOf(() => item.json()) > 0)
    .map(({ name }) => name)
    .join('')
}

test('the objects that were written first are compressed, also after a restart of the cache', async () => {
  await writeAll('abcd')
  expect(compressedNames()).toBe('ab')
  await writeAll('a')
  expect(compressedNames()).toBe('bc')
  await cache.stop()
  await startCache()
  expect(compressedNames()).toBe('ab')
})

test('replaced and deleted objects take no room from the others', async () => {
  await writeAll('abbbb')
  await write('b', null)
  await writeAll('c')
  expect(decompressionsOf(() => items()[0]!.json())).toBe(0)
  await writeAll('de')
  expect(compressedNames()).toBe('ac')
})

test('a compressed object is served as before, and so is its deletion', async () => {
  await writeAll('a')
  const item = items()[0]!
  const formsOf = (one: Item) => [one.json().toString(), one.parse(), one.briefMetadata(), one.listedRoom]
  const before = formsOf(item)
  await writeAll('bcd')
  expect(compressedNames()).toBe('ab')
  expect(formsOf(item)).toEqual(before)
  await write('a', null)
  const { ring } = cache.of(prefix)
  const deleted = ring.at(ring.end - 1)!.item
  expect(deleted.object).toEqual(objectOf('a', { resourceVersion: `${store.revision}` }) as never)
  items()[0]!.json()
  expect(decompressionsOf(() => deleted.json())).toBe(1)
})

test('selectors find compressed objects, and labels and metadata need no decompression', async () => {
  await write('a', objectOf('a', { annotations: { long: 'x'.repeat(2000) } }))
  await writeAll('bcdef')
  const kind = { namespaced: true, strategy: { fields: { 'data.owner': atPath('data.owner') } } }
  const selected = (selection: Selection, among = items()) =>
    among.filter((item) => new ItemFilter(selection, kind).matches(item)).map(({ name }) => name)
  const short = items().slice(1)
  expect(decompressionsOf(() => selected({ labelSelector: 'app=none' }, short))).toBe(0)
  expect(decompressionsOf(() => short.map((item) => item.briefMetadata()))).toBe(0)
  expect(selected({ labelSelector: 'app=a' })).toEqual(['a'])
  expect(selected({ labelSelector: 'app=b' })).toEqual(['b'])
  expect(selected({ fieldSelector: 'data.owner=of-c' })).toEqual(['c'])
})
