import { Database } from 'bun:sqlite'
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { cpSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../../test/lab/until.ts'
import { silentLogger } from '../logger/logger.ts'
import { encodeImage } from './image/image-file.ts'
import { importImage, revisionGap } from './image/import-image.ts'
import type { ReplicatedStore } from './replicated/replicated.ts'
import { TestNodes } from './test/nodes.ts'
import { put } from './test/put.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-lost-state-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const values = async (store: ReplicatedStore) =>
  (await store.list('')).entries.map(({ key, value }) => [key, Buffer.from(value).toString().slice(0, 20)])

/** Ways in which a disk or a person loses the file. */
const ways: Record<string, (file: string) => void> = {
  'is no database any more': (file) => writeFileSync(file, 'this is no database, but as long as one'.repeat(99)),
  'is lost': (file) => rmSync(file),
  'is empty': (file) => truncateSync(file, 0),
  'is cut in the middle': (file) => truncateSync(file, Math.floor(Bun.file(file).size / 2)),
  'has pages of zeros': (file) => writeFileSync(file, readFileSync(file).fill(0, 12_288, 49_152)),
  'is of another version': (file) => {
    const database = new Database(file)
    database.run('PRAGMA user_version=1')
    database.close()
  },
}

/** A cluster of one, stopped, with ten keys; its directory is copied by each test. */
let made: TestNodes
/** The same cluster as its snapshot brought it back, and one key of since then. */
let restored: TestNodes

beforeAll(async () => {
  made = new TestNodes(mkdtempSync(join(root, 'made-')))
  made.setMembers('1')
  const { store } = await made.start('1')
  for (let at = 0; at < 10; at++) await store.commit(put(`k${at}`, `${at} ${'x'.repeat(9000)}`))
  const chunks = await Array.fromAsync(encodeImage(store.image(false)))
  await made.close()
  restored = new TestNodes(mkdtempSync(join(root, 'restored-')), 2)
  restored.setMembers('1')
  const image = (async function* () {
    yield* chunks
  })()
  await importImage(image, { viewFile: restored.viewFile('1'), logger: silentLogger, as: 'anew' })
  const { store: first } = await restored.start('1')
  await first.commit(put('new', 'since then'))
  await restored.close()
}, 120_000)

function copyOf({ directory, generation }: TestNodes, members: string): TestNodes {
  const copy = mkdtempSync(join(root, 'copy-'))
  cpSync(directory, copy, { recursive: true })
  const nodes = new TestNodes(copy, generation)
  nodes.setMembers(members)
  return nodes
}

for (const [way, spoil] of Object.entries(ways)) {
  test(`a state whose file ${way} is made anew from a log that has all of it`, async () => {
    const nodes = copyOf(made, '1')
    spoil(nodes.viewFile('1'))
    const { store } = await nodes.start('1')
    expect((await values(store)).map(([key]) => key)).toEqual(Array.from({ length: 10 }, (_, at) => `k${at}`))
    await nodes.close()
  }, 120_000)

  test(`a state whose file ${way} is never made from a log that began with a restored one: the node says what to do`, async () => {
    const nodes = copyOf(restored, '1')
    spoil(nodes.viewFile('1'))
    for (let start = 0; start < 2; start++) {
      const outcome = await nodes.start('1').catch((error: Error) => error.message)
      expect(outcome).toContain('skein backup restore')
    }
  }, 120_000)
}

test('where the log began with a restored state, a lost one comes from another node', async () => {
  const nodes = copyOf(restored, '123')
  for (const id of ['1', '2', '3']) await nodes.start(id)
  await nodes.voting('123')
  const before = await values(nodes.nodes.get('1')!.store)
  expect(before).toHaveLength(11)
  for (const [id, way] of [
    ['1', 'is lost'],
    ['3', 'has pages of zeros'],
  ] as const) {
    await nodes.stop(id)
    ways[way]!(nodes.viewFile(id))
    const { store } = await nodes.start(id)
    await store.barrier()
    expect(await values(store)).toEqual(before)
    expect(store.revision).toBeGreaterThan(revisionGap)
  }
  await nodes.close()
}, 120_000)

test('voters that lost their log in turn, the founder too, know who votes: whoever leads may go', async () => {
  const nodes = copyOf(restored, '123')
  for (const id of ['1', '2', '3']) await nodes.start(id)
  await nodes.voting('123')
  nodes.isFounding = false
  for (const id of ['2', '3', '1']) {
    await nodes.stop(id)
    for (const path of [nodes.viewFile(id), join(nodes.directory, id)]) rmSync(path, { recursive: true })
    const { log, store } = await nodes.start(id)
    expect(log.status.configuration.voters).toEqual(['1', '2', '3'])
    await store.commit(put(`since ${id}`, 'x'))
  }
  const leader = [...nodes.nodes].find(([, { log }]) => log.leadership.role === 'leader')![0]
  await nodes.stop(leader)
  const { store } = [...nodes.nodes.values()][0]!
  await store.commit(put('after all', 'x'))
  expect(await values(store)).toHaveLength(15)
  await nodes.close()
}, 120_000)

test.each([false, true])(
  'a node that lost only its log copies the values and their history from a peer (cleared: %p)',
  async (isCleared) => {
    const nodes = copyOf(made, '123')
    const { store } = await nodes.start('1')
    for (const id of ['2', '3']) await nodes.start(id)
    await nodes.voting('123')
    // Retention moves the first write of d out of its block.
    for (const keys of ['abcd', 'abc', 'e'])
      await Promise.all([...keys].map((key) => store.commit(put(key, keys, { class: 'transient' }))))
    for (const node of nodes.nodes.values()) {
      await node.store.barrier()
      if (isCleared) await node.store.retain()
    }
    await nodes.stop('3')
    rmSync(join(nodes.directory, '3'), { recursive: true })
    const { store: healed } = await nodes.start('3')
    await healed.barrier()
    expect(await values(healed)).toEqual(await values(store))
    for (const key of ['a', 'd', 'k0']) expect(await healed.history(key)).toEqual(await store.history(key))
    await nodes.close()
  },
  120_000,
)

test('a voter that lost its log does not help to elect a node that lacks an acknowledged write', async () => {
  const nodes = copyOf(made, '123')
  for (const id of ['1', '2', '3']) await nodes.start(id)
  await nodes.voting('123')
  nodes.isFounding = false
  await nodes.stop('1')
  await nodes.nodes.get('2')!.store.commit(put('acknowledged', 'by 2 and 3'))
  await nodes.nodes.get('3')!.store.barrier()
  for (const id of ['2', '3']) await nodes.stop(id)
  for (const path of [nodes.viewFile('2'), join(nodes.directory, '2')]) rmSync(path, { recursive: true })

  const behind = await nodes.start('1')
  const emptied = nodes.start('2')
  const leads = () => behind.log.leadership.role === 'leader'
  await until('node 2 waits, or node 1 leads', async () => nodes.opening.get('2')!.waitsForQuorum || leads())
  expect(leads()).toBe(false)

  await nodes.start('3')
  for (const { store } of [await emptied, behind]) {
    await store.barrier()
    expect(await values(store)).toContainEqual(['acknowledged', 'by 2 and 3'])
  }
  expect(nodes.opening.get('2')!.waitsForQuorum).toBe(false)
  await nodes.close()
}, 120_000)

test('a restored value stays in the history after its first change, until an erasure', async () => {
  const nodes = copyOf(restored, '1')
  try {
    const { store, log } = await nodes.start('1')
    const before = store.revision
    await store.commit(put('k1', 'changed'))
    await store.commit(put('k1', 'changed again'))
    await store.commit({ ...put('k2', ''), changes: [{ key: 'k2', value: null }] })
    await store.commit(put('later', 'created'))
    const earlier = async () =>
      (await store.past.valuesAt(['k1', 'k2', 'later'], before)).map((one) => one && (one.value?.length ?? null))
    expect(await earlier()).toEqual([9002, 9002, null])
    await store.past.erase(log, () => false)
    expect(await earlier()).toEqual([undefined, undefined, null])
  } finally {
    await nodes.close()
  }
}, 120_000)
