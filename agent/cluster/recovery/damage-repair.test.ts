import { Database } from 'bun:sqlite'
import { afterEach, beforeEach, expect, setDefaultTimeout, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import type { KnownPeers } from '../../../mesh/node/known-peers.ts'
import { DamagedView } from '../../../mesh/store/replicated/load-state.ts'
import { LocalState } from '../../../mesh/store/replicated/local-state.ts'
import { TestNodes } from '../../../mesh/store/test/nodes.ts'
import { put } from '../../../mesh/store/test/put.ts'
import { failureOf } from '../../../test/lab/failure.ts'
import { until } from '../../../test/lab/until.ts'
import { type DataDirectory, dataDirectoryAt } from '../../framework/data-directory.ts'
import { DamageRepair, type DamageRepairSources } from './damage-repair.ts'
import { orderReset, resetIfOrdered } from './log-reset.ts'
import { activateNextState } from './next-state.ts'

setDefaultTimeout(120_000)

let nodes: TestNodes
const directoryOf = (id: string): DataDirectory => ({
  ...dataDirectoryAt(join(nodes.directory, `data-${id}`)),
  operationsLog: join(nodes.directory, id),
})

beforeEach(async () => {
  nodes = new TestNodes(mkdtempSync(join(tmpdir(), 'skein-damage-repair-')))
  nodes.viewFile = (id) => directoryOf(id).view
  for (const id of '123') {
    mkdirSync(dirname(nodes.viewFile(id)), { recursive: true, mode: 0o700 })
    await nodes.start(id)
  }
  nodes.isFounding = false
  await nodes.voting('123')
  for (const key of 'abcdef') {
    await nodes.nodes.get('1')!.store.commit(put(key, `value of ${key}`))
    for (const { store, log } of nodes.nodes.values()) await store.barrier().then(() => log.flush())
  }
})
afterEach(async () => {
  await nodes.close()
  rmSync(nodes.directory, { recursive: true })
})

function sourcesOf(id: string, known: Partial<KnownPeers> = {}, isOnTrial = false): DamageRepairSources {
  const peers = new Map([['2', { udp: [], webSocket: [] }]])
  const mesh = {
    links: { self: id },
    remembered: { peers, rendezvous: [], voters: [...'123'], ...known },
    consensus: nodes.opening.get(id)!,
    state: new LocalState(nodes.viewFile(id), silentLogger),
  }
  return { directory: directoryOf(id), log: silentLogger, mesh, isOnTrial }
}

async function repairOf(id: string, known?: Partial<KnownPeers>, isOnTrial?: boolean): Promise<DamageRepair> {
  const sources = sourcesOf(id, known, isOnTrial)
  const state = new LocalState(nodes.viewFile(id), silentLogger, () => repair.record(nodes.viewFile(id)))
  const repair: DamageRepair = await DamageRepair.open({ ...sources, mesh: { ...sources.mesh, state } })
  return repair
}

const segmentOf = (id: string): string => join(directoryOf(id).operationsLog, 'db', '00000001.segment')

function damageLog(id: string): Buffer {
  const bytes = readFileSync(segmentOf(id))
  bytes[bytes.indexOf('value of a')]! ^= 1
  writeFileSync(segmentOf(id), bytes)
  return bytes
}

async function endFailedStart(id: string): Promise<void> {
  nodes.links.cut(id)
  await nodes.opening.get(id)!.close()
  await activateNextState(directoryOf(id), silentLogger)
}

async function expectRepaired(id: string, file: string): Promise<void> {
  await endFailedStart(id)
  const { store } = await nodes.start(id)
  await until('the state is back', async () => (await store.list('')).entries.length === 6)
  expect((await repairOf(id)).newest?.file).toBe(file)
}

test('a voter with a damaged log downloads the state, and keeps its unmerged changes', async () => {
  await nodes.stop('1')
  damageLog('1')
  const journal = join(directoryOf('1').branch, 'a.journal')
  await Bun.write(journal, 'unmerged')
  const error = await failureOf(nodes.start('1'))
  await (await repairOf('1')).prepare(error)
  await expectRepaired('1', segmentOf('1'))
  expect(existsSync(journal)).toBe(true)
})

test('an only voter, a node without peers and two damaged voters keep their files', async () => {
  for (const id of '13') await nodes.stop(id)
  const keepsFiles = async (id: string): Promise<void> => {
    const bytes = damageLog(id)
    const error = await failureOf(nodes.start(id))
    const refusal = async (known = {}) => `${await failureOf((await repairOf(id, known)).prepare(error))}`
    expect(await refusal({ voters: [id] })).toMatch(/is damaged.*only voter.*skein recover/)
    expect(await refusal({ peers: new Map() })).toMatch(/no other node.*recovery key.*skein backup restore/)
    const waiting = refusal()
    await Promise.race([waiting, until('the node waits', async () => nodes.opening.get(id)!.waitsForQuorum)])
    await endFailedStart(id)
    expect(await waiting).toContain('closed')
    expect(readFileSync(segmentOf(id)).equals(bytes)).toBe(true)
  }
  await Promise.all([...'13'].map(keepsFiles))
})

test('a release on trial that cannot read the view leaves it to the installed release', async () => {
  await nodes.stop('3')
  const repair = await repairOf('3', {}, true)
  expect(`${await failureOf(repair.prepare(new DamagedView('a fault of the release')))}`).toContain('on trial')
  expect(existsSync(nodes.viewFile('3'))).toBe(true)
})

test.each([
  ['known', {}, "INSERT INTO refs SELECT 'garbled', block, 1, 1, 0 FROM changes WHERE key = 'a'"],
  ['unknown', { voters: undefined }, "INSERT INTO expiries VALUES(99, 0, 'garbled')"],
])('a well-formed view with a wrong row is replaced once if the voters are %s', async (_, known, sql) => {
  await nodes.stop('3')
  const view = new Database(nodes.viewFile('3'))
  view.run(sql)
  view.close()
  const error = await failureOf(nodes.start('3'))
  await (await repairOf('3', known)).prepare(error)
  await expectRepaired('3', nodes.viewFile('3'))
  expect(`${await failureOf((await repairOf('3')).prepare(error))}`).toContain('already replaced')
})

test('a repair record of format 1 is read', async () => {
  writeFileSync(directoryOf('1').lastRepair, '{"format":1,"file":"view.sqlite","atMs":1798564556033}\n', {
    mode: 0o600,
  })
  expect((await repairOf('1')).newest?.file).toBe('view.sqlite')
})

/** The test nodes are always linked. */
const start = (id: string) => resetIfOrdered(sourcesOf(id), () => {})
const votersOf = (ids: string, silent = '') => [...ids].map((key) => ({ key, name: key, answers: key !== silent }))

test('a reset is refused for the only voter, and without a quorum of the others', async () => {
  expect(`${await failureOf(orderReset(sourcesOf('1'), votersOf('1')))}`).toContain('only voter')
  expect(`${await failureOf(orderReset(sourcesOf('1'), votersOf('123', '3')))}`).toContain('start 3')
  expect(await start('1')).toBe(false)
})

test('two voters that are reset together keep their logs, and one alone downloads the state', async () => {
  for (const id of '13') await orderReset(sourcesOf(id), votersOf('123'))
  // A restarted node has no open log. With its log still open, one of the two could form a quorum for the other.
  for (const id of '13') await nodes.nodes.get(id)!.log.close()
  const waiting = [...'13'].map((id) => failureOf(start(id)))
  await until('both wait', async () => [...'13'].every((id) => nodes.opening.get(id)!.waitsForQuorum))
  for (const id of '13') await nodes.stop(id)
  await Promise.all(waiting)
  for (const id of '13') {
    await activateNextState(directoryOf(id), silentLogger)
    expect(existsSync(segmentOf(id))).toBe(true)
    await nodes.start(id)
    expect(await start(id)).toBe(false)
  }
  await orderReset(sourcesOf('1'), votersOf('123'))
  expect(await start('1')).toBe(true)
  await nodes.stop('1')
  await activateNextState(directoryOf('1'), silentLogger)
  expect(existsSync(segmentOf('1'))).toBe(false)
  const { store } = await nodes.start('1')
  await until('the state is back', async () => (await store.list('')).entries.length === 6)
})
