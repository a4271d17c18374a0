import { afterAll, afterEach, beforeAll, expect, spyOn, test } from 'bun:test'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { failureOf } from '../../test/lab/failure.ts'
import { filesWithMarker } from '../../test/lab/marker-search.ts'
import { until } from '../../test/lab/until.ts'
import { compactStorageLevel, previousFeatureLevel } from '../log/codec/feature-level.ts'
import { silentLogger } from '../logger/logger.ts'
import { encodeImage } from './image/image-file.ts'
import { LocalState } from './replicated/local-state.ts'
import type { ReplicatedStore } from './replicated/replicated.ts'
import { TestNodes } from './test/nodes.ts'
import { put } from './test/put.ts'
import { blockOf } from './view/address.ts'

const timeoutMs = 120_000
const root = mkdtempSync(join(tmpdir(), 'skein-damaged-log-'))
const keys = Array.from({ length: 30 }, (_, at) => `k${at + 10}`)
const markerOf = (key: string): string => `the value of ${key}`
const textOf = (key: string): string => markerOf(key).padEnd(7000, '.')

/** Stopped clusters by their members, whose values are in tables. */
const stopped = new Map<string, string>()
let nodes: TestNodes
const node = (id: string) => nodes.nodes.get(id)!
const start = (ids: string) => Promise.all([...ids].map((id) => nodes.start(id)))

beforeAll(async () => {
  for (const members of ['1', '123']) {
    nodes = new TestNodes(mkdtempSync(join(root, 'made-')))
    nodes.setMembers(members)
    for (const id of members) await nodes.start(id)
    await nodes.voting(members)
    await until('the level is raised', async () => node('1').log.featureLevel === previousFeatureLevel)
    await nodes.close()
    cpSync(nodes.directory, join(root, `empty-${members}`), { recursive: true })
    await start(members)
    for (let at = 0; at < keys.length; at += 3) {
      const writes = keys.slice(at, at + 3).map((key) => put(key, textOf(key), { class: 'transient' }))
      await Promise.all(writes.map((write) => node('1').store.commit(write)))
    }
    // The first merge may leave the first operations in one part of a table with other keys, whose damage is fatal.
    for (let merges = 0; merges < 2; merges++) {
      await node('1').store.commit(put('last', ''))
      for (const { store, log } of nodes.nodes.values()) await store.barrier().then(() => log.scrub())
    }
    await nodes.close()
    stopped.set(members, nodes.directory)
  }
}, timeoutMs)
afterEach(() => nodes.close(), timeoutMs)
afterAll(() => rmSync(root, { recursive: true, force: true }))

function useCluster(members: string): void {
  nodes = new TestNodes(mkdtempSync(join(root, 'copy-')))
  cpSync(stopped.get(members)!, nodes.directory, { recursive: true })
  nodes.setMembers(members)
}

/** Gives a node the files that it had before the values were written. */
function leaveBehind(id: string): void {
  for (const name of new Bun.Glob(`{${id},view-${id}.*}`).scanSync({ cwd: nodes.directory, onlyFiles: false }))
    rmSync(join(nodes.directory, name), { recursive: true })
  for (const name of [id, `view-${id}.sqlite`])
    cpSync(join(root, 'empty-123', name), join(nodes.directory, name), { recursive: true })
}

/** A second call undoes the first. */
function flipBit(id: string, key: string): void {
  const tables = [...new Bun.Glob('**/*.table').scanSync({ cwd: join(nodes.directory, id), absolute: true })]
  const file = tables.find((table) => readFileSync(table).includes(markerOf(key)))!
  const bytes = readFileSync(file)
  bytes[bytes.indexOf(markerOf(key)) + 100]! ^= 1
  writeFileSync(file, bytes, { flag: 'r+' })
}

/** Makes the engine rewrite the table of the values, which also takes them out of its cache. */
async function rewriteTable(id: string): Promise<void> {
  await node(id).store.commit(put('last', ''))
  await node(id).log.scrub()
}

async function expectValues(store: ReplicatedStore, expected = keys): Promise<void> {
  await until('the node has caught up', () => store.barrier().then(Boolean, () => false))
  const { entries } = await store.list('k')
  expect(entries.map(({ value }) => Buffer.from(value).toString())).toEqual(expected.map(textOf))
}

/** The flipped bit turned a dot into a slash. */
const damagedFiles = (id: string): string[] => filesWithMarker(join(nodes.directory, id), '......../........')

async function expectRepaired(id: string, expected = keys): Promise<void> {
  const { damage } = node(id).consensus
  await until('the damage is repaired', async () => damage.status.found > 0 && damage.status.unrepaired === 0)
  await rewriteTable(id)
  expect(damagedFiles(id)).toEqual([])
  await nodes.stop(id)
  await expectValues((await nodes.start(id)).store, expected)
  expect(node(id).consensus.damage.status.found).toBe(0)
}

const scenario = (name: string, run: () => Promise<void>): void => test(name, run, timeoutMs)

scenario('two nodes that are damaged in different places start together, and copy values and history', async () => {
  useCluster('123')
  flipBit('1', 'k10')
  flipBit('2', 'k25')
  await start('123')
  for (const id of '12') {
    await expectValues(node(id).store)
    await expectRepaired(id)
    for (const key of keys) expect(await node(id).store.history(key)).toHaveLength(1)
  }
})

scenario('a repair keeps the term, and an acknowledged write that the healthy peer lacks', async () => {
  useCluster('123')
  await start('12')
  await node('1').store.commit(put('k99', textOf('k99')))
  const { term } = node('1').log
  await nodes.close()
  flipBit('1', 'k10')
  await Promise.all([nodes.start('1', async (log) => expect(log.status.term).toBeGreaterThanOrEqual(term)), start('3')])
  for (const id of '13') await expectValues(node(id).store, [...keys, 'k99'])
})

scenario('a node keeps its view while the only peer has a state from before the damage', async () => {
  useCluster('123')
  leaveBehind('3')
  flipBit('1', 'k25')
  const view = readFileSync(nodes.viewFile('1'))
  using adopt = spyOn(LocalState.prototype, 'adopt')
  const starting = start('13')
  await until('a state was offered twice', async () => adopt.mock.calls.length >= 2)
  expect(readFileSync(nodes.viewFile('1')).equals(view)).toBe(true)
  expect(nodes.opening.get('1')!.damage.status.unrepaired).toBe(1)
  await Promise.all([starting, start('2')])
  await expectValues(node('1').store)
})

scenario('a repair that was interrupted after the state was copied is finished at the next start', async () => {
  useCluster('123')
  await start('123')
  await expectValues(node('2').store)
  const image = await Array.fromAsync(encodeImage(node('2').store.image(true)))
  await expectValues(node('1').store)
  await nodes.stop('1')
  flipBit('1', 'k10')
  await new LocalState(nodes.viewFile('1'), silentLogger).adopt(Readable.from(image))
  await start('1')
  await expectRepaired('1')
})

scenario('a node without peers says what to do, and deletes nothing', async () => {
  useCluster('1')
  flipBit('1', 'k25')
  expect(`${await failureOf(start('1'))}`).toMatch(/\.table is damaged.*skein backup restore/)
  await nodes.opening.get('1')!.close()
  flipBit('1', 'k25')
  await expectValues((await nodes.start('1')).store)
})

const discoveries: Record<string, (store: ReplicatedStore) => Promise<unknown>> = {
  'a history query': async (store) =>
    expect(await failureOf(store.history('k24'))).toMatchObject({ code: 'Compacted' }),
  retention: (store) => store.retain(),
  'a merge of tables': () => rewriteTable('1'),
  'an erasure': async (store) =>
    expect(`${await failureOf(store.past.erase(node('1').log, () => false))}`).toContain('damaged'),
}

for (const [way, discover] of Object.entries(discoveries)) {
  scenario(`a single node saves its values from memory when ${way} finds damage`, async () => {
    useCluster('1')
    const { store } = await nodes.start('1')
    const deleted = ['k22', 'k23']
    for (const key of deleted) await store.commit(put(key, null, { class: 'transient' }))
    await rewriteTable('1')
    flipBit('1', 'k24')
    await discover(store)
    expect(store.retentionFailure).toBeUndefined()
    await expectRepaired(
      '1',
      keys.filter((key) => !deleted.includes(key)),
    )
  })
}

scenario('a single node repairs damage in history from before the level that allows batches', async () => {
  nodes = new TestNodes(mkdtempSync(join(root, 'unbatched-')))
  nodes.setMembers('1')
  const { store, log } = await nodes.start('1', async () => {
    nodes.opening.get('1')!.heldLevel = compactStorageLevel - 1
  })
  for (const key of keys) await store.commit(put(key, textOf(key)))
  expect(log.featureLevel).toBeLessThan(compactStorageLevel)
  await rewriteTable('1')
  flipBit('1', 'k24')
  expect(await failureOf(store.history('k24'))).toMatchObject({ code: 'Compacted' })
  await expectRepaired('1')
})

scenario('a lost transaction keeps its revision and time, and a joining node does not wait for it', async () => {
  useCluster('1')
  const { store, consensus } = await nodes.start('1')
  const position = (await store.past.at((await store.get('k24'))!.revision))!
  const atThatTime = await store.past.until(position.timeMs)
  await rewriteTable('1')
  flipBit('1', 'k24')
  expect(await store.past.read(position)).toBeUndefined()
  await until('the damage is repaired', async () => consensus.damage.status.unrepaired === 0)
  expect(await store.past.at(position.revision)).toEqual(position)
  expect(await store.past.until(position.timeMs)).toEqual(atThatTime)
  expect(await new LocalState(nodes.viewFile('1'), silentLogger).wanted()).not.toContain(blockOf(position.address))
})

scenario('a lagging node catches up from a peer that finds damage while it serves', async () => {
  useCluster('123')
  leaveBehind('3')
  await start('12')
  await rewriteTable('1')
  await nodes.stop('2')
  flipBit('1', 'k25')
  await expectValues((await nodes.start('3')).store)
  await expectRepaired('1')
})

scenario('a failure of retention is reported until a run succeeds', async () => {
  useCluster('1')
  const { store, log } = await nodes.start('1')
  for (const key of keys) await store.commit(put(key, null, { class: 'transient' }))
  spyOn(log, 'clear').mockImplementationOnce(() => Promise.reject(new Error('I/O error')))
  await store.retain()
  expect(store.retentionFailure).toBe('I/O error')
  await store.retain()
  expect(store.retentionFailure).toBeUndefined()
})
