import { afterAll, beforeEach, expect, test } from 'bun:test'
import { existsSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync, symlinkSync, utimesSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { keyPair } from 'hypercore-crypto'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { createKeyring, type Keyring, writeKeyring } from '../../../mesh/identity/keyring.ts'
import { sealKeys } from '../../../mesh/identity/keys/sealed-keys.ts'
import { stateKeys } from '../../../mesh/identity/member.ts'
import { createPrivateDirectory } from '../../../mesh/identity/private-file.ts'
import { openKeyring } from '../../../mesh/identity/test/open-keyring.ts'
import { rotated } from '../../../mesh/identity/test/rotated-keyring.ts'
import { openLoneVoter } from '../../../mesh/log/test/lone-voter.ts'
import { MemoryNetwork } from '../../../mesh/log/test/memory-transport.ts'
import { openVoter, secretOf, voterIds } from '../../../mesh/log/test/three-voters.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { encodeImage } from '../../../mesh/store/image/image-file.ts'
import { revisionGap } from '../../../mesh/store/image/import-image.ts'
import { ReplicatedStore } from '../../../mesh/store/replicated/replicated.ts'
import { put } from '../../../mesh/store/test/put.ts'
import { messageOf } from '../../../test/lab/failure.ts'
import { assignmentOf } from '../../feature/data/backup/test/assignment.ts'
import { AdminRegistry } from '../../framework/admin-rpc.ts'
import { type DataDirectory, dataDirectoryAt } from '../../framework/data-directory.ts'
import { readAssignment } from '../assignment/node-assignment.ts'
import { recoverIfRequested, recoveryHandlers } from './recover.ts'
import { recoverCall, type VoterReachability } from './rpc.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-recover-'))
afterAll(() => rmSync(root, { recursive: true, force: true }))

const shared = { clock: systemClock, logger: silentLogger, seed: new Uint8Array(32).fill(7), cluster: 'k' }
const assignment = assignmentOf('server-2', 1, false)
const nodeKey = { seed: '11'.repeat(32) }
let directory: DataDirectory
let keyring: Keyring
let cases = 0

beforeEach(async () => {
  directory = dataDirectoryAt(join(root, `${++cases}`))
  keyring = await createKeyring('home', Date.now())
  await createPrivateDirectory(dirname(directory.view))
  await writeKeyring(directory.keyring, keyring)
})

/** Three voters, of which the second keeps its data; gives the last acknowledged revision. */
async function lostCluster(records: Record<string, object> = {}): Promise<number> {
  const network = new MemoryNetwork()
  const directoryOf = (id: string) => (id === '2' ? directory.operationsLog : join(directory.root, `other-${id}`))
  const logs = await Promise.all(voterIds.map((id) => openVoter(network, id, directoryOf(id))))
  const store = await ReplicatedStore.open({ ...shared, log: logs[1]!, viewFile: directory.view })
  for (let at = 0; at < 30; at++) await store.commit(put(`k${at}`, `${at}`))
  for (const [key, record] of Object.entries(records)) await store.commit(put(key, JSON.stringify(record)))
  await store.commit(put('mesh/members/2', 'here'))
  const { revision } = await store.commit(
    put('mesh/members/1', JSON.stringify({ format: 1, key: '1', name: 'server-1' })),
  )
  await store.close()
  for (const log of logs) await log.close()
  return revision
}

const handlers = (answers: boolean[], canElect = true) =>
  recoveryHandlers({
    directory,
    assignment,
    keyring,
    log: silentLogger,
    revision: () => 5,
    hasQuorum: async () => canElect && answers.filter(Boolean).length > answers.length / 2,
    whoAnswers: async () =>
      answers.map((one, at): VoterReachability => ({ name: `server-${at + 1}`, key: `${at + 1}`, answers: one })),
  })
const ask = async (answers: boolean[], clusterName: string) =>
  new AdminRegistry(handlers(answers)).call(recoverCall, { clusterName })
const recover = (answering: string[] = ['2']) =>
  recoverIfRequested({
    ...shared,
    id: '2',
    secret: secretOf('2'),
    directory,
    assignment,
    keyring,
    nodeKey,
    answering: async (voters) => voters.filter((voter) => answering.includes(voter)),
  })

/** The state as this node alone has it, in a generation. */
async function openAlone(generation: number) {
  const own = { ...shared, id: '2', secret: secretOf('2'), generation }
  const log = await openLoneVoter({ ...own, directory: directory.operationsLog })
  const store = await ReplicatedStore.open({ ...shared, log, viewFile: directory.view })
  const close = async () => {
    await store.close()
    await log.close()
  }
  return { store, log, close }
}

test('from one of three voters the cluster goes on alone, with all that was acknowledged but no fence mark', async () => {
  const node = 'registry/core/nodes/shop-1'
  const revision = await lostCluster({ [node]: { metadata: { annotations: { 'skein.local/fence': 'x', a: 'b' } } } })
  await ask([false, true, false], 'home')
  await Bun.write(directory.ancestry, '{}')
  const recovered = (await recover())!
  expect(existsSync(directory.ancestry)).toBe(false)
  expect(recovered.keyring.operations.generation).toBe(2)
  expect(await openKeyring(directory.keyring, 'home', 0)).toEqual(recovered.keyring)
  expect(await readAssignment(directory.assignment)).toEqual({ ...assignment, isFounder: true, featureLevel: 1 })
  expect(await recover()).toBeUndefined()

  const { store, close } = await openAlone(2)
  expect(store.revision).toBe(revision + revisionGap)
  expect((await store.list('k')).entries).toHaveLength(30)
  expect((await store.list('mesh/')).entries.map(({ key }) => key)).toEqual(['mesh/former/1', 'mesh/members/2'])
  const [unmarked] = (await store.list(node)).entries
  expect(Buffer.from(unmarked!.value).toString()).toBe('{"metadata":{"annotations":{"a":"b"}}}')
  expect((await store.commit(put('new', 'x'))).revision).toBe(revision + revisionGap + 1)
  await close()
}, 120_000)

test('keys that are in the log but not yet in the keyring file are kept', async () => {
  const next = await rotated(keyring)
  const self = keyPair(Buffer.from(nodeKey.seed, 'hex')).publicKey.toString('hex')
  await lostCluster({
    [stateKeys.sealedKeys]: sealKeys(next.rotation!.sets, [self]),
    [stateKeys.rotation]: { format: 1, active: 2, acceptedFrom: 1 },
  })
  await ask([false, true, false], 'home')
  await recover()
  expect((await openKeyring(directory.keyring, 'home', 0)).clusterSeed).toBe(next.clusterSeed)
}, 120_000)

test('it is refused while most voters answer, or for another name, and then nothing is kept', async () => {
  expect(await messageOf(ask([true, true, false], 'home'))).toContain('2 of 3 voters are reachable')
  expect(await messageOf(ask([false, true, false], 'hoem'))).toContain('name does not match')
  expect(existsSync(directory.recoveryOrder)).toBe(false)
  expect(await recover()).toBeUndefined()
}, 120_000)

test('reachable nodes that cannot elect a leader prevent neither the order nor the recovery', async () => {
  await lostCluster()
  await new AdminRegistry(handlers([false, true, true], false)).call(recoverCall, { clusterName: 'home' })
  expect((await recover(['2', '3']))?.keyring.operations.generation).toBe(2)
}, 120_000)

test('an order that was not used is void once most voters answer, whatever is restarted later', async () => {
  await lostCluster()
  const answers = [false, true, false]
  await ask(answers, 'home')
  expect(existsSync(directory.recoveryOrder)).toBe(true)
  answers[0] = true
  while (existsSync(directory.recoveryOrder)) await Bun.sleep(20)
  expect(await recover()).toBeUndefined()
}, 120_000)

test('an order whose node was away meanwhile is void when most voters answer at its start, and nothing was changed', async () => {
  await lostCluster()
  await ask([false, true, false], 'home')
  const before = await contentOf(directory.root)
  expect(await recover(['2', '3'])).toBeUndefined()
  expect(existsSync(directory.recoveryOrder)).toBe(false)
  before.delete('view/recover.json')
  expect(await contentOf(directory.root)).toEqual(before)
  expect(await recover()).toBeUndefined()
}, 120_000)

test('an order of long ago is void: the others may have gone on since, and be gone again', async () => {
  await lostCluster()
  await ask([false, true, false], 'home')
  const then = new Date(Date.now() - 2 * 3600_000)
  utimesSync(directory.recoveryOrder, then, then)
  expect(await recover()).toBeUndefined()
  expect(existsSync(directory.recoveryOrder)).toBe(false)
}, 120_000)

test('the state that was replaced is kept as it was, the newest two', async () => {
  await lostCluster()
  const names = [directory.operationsLog, directory.view, directory.keyring]
  const before = await Promise.all(names.map(contentOf))
  for (const generation of [2, 3, 4]) {
    await ask([false, true, false], 'home')
    keyring = (await recover([]))!.keyring
    expect(keyring.operations.generation).toBe(generation)
    const { close } = await openAlone(generation)
    await close()
    const kept = (await readdir(join(dirname(directory.view), 'before'))).sort()
    expect(kept).toHaveLength(Math.min(generation - 1, 2))
    if (generation > 2) continue
    const paths = names.map((name) => join(dirname(directory.view), 'before', kept[0]!, basename(name)))
    expect(await Promise.all(paths.map(contentOf))).toEqual(before)
  }
}, 120_000)

test('a log in a linked folder is read there, and the folder stays', async () => {
  const revision = await lostCluster()
  const disk = join(root, `disk-${cases}`)
  renameSync(directory.operationsLog, disk)
  symlinkSync(disk, directory.operationsLog)
  await ask([false, true, false], 'home')
  await recover()
  expect(readdirSync(disk)).toEqual([])
  const { store, close } = await openAlone(2)
  expect(store.revision).toBe(revision + revisionGap)
  expect(readdirSync(disk)).not.toEqual([])
  await close()
}, 120_000)

test('a node that lost a restored state does not begin a cluster without it', async () => {
  await lostCluster()
  await ask([false, true, false], 'home')
  keyring = (await recover())!.keyring
  await openAlone(2).then(({ close }) => close())
  await Bun.write(directory.view, 'no database')
  await ask([false, true, false], 'home')
  const operations = await contentOf(directory.operationsLog)
  for (let start = 0; start < 2; start++) expect(await messageOf(recover([]))).toContain('skein backup restore')
  expect(await contentOf(directory.operationsLog)).toEqual(operations)
}, 120_000)

test('a recovery that an older build began, and had removed the old state for, is brought to its end', async () => {
  const revision = await lostCluster()
  const { store, close } = await openAlone(1)
  const image = await Array.fromAsync(encodeImage(store.image(false)))
  await close()
  await ask([false, true, false], 'home')
  await Bun.write(`${directory.recoveryOrder}.image`, Buffer.concat(image))
  for (const path of [directory.operationsLog, directory.view]) rmSync(path, { recursive: true })
  await recover(['1', '2', '3'])
  const recovered = await openAlone(2)
  expect(recovered.store.revision).toBe(revision + revisionGap)
  await recovered.close()
}, 120_000)

/** Files below a path, but for locks, and what is in them. */
async function contentOf(path: string): Promise<Map<string, string>> {
  const names = statSync(path).isDirectory() ? readdirSync(path, { recursive: true }) : ['']
  const files = names.map(String).filter((name) => statSync(join(path, name)).isFile() && !name.endsWith('LOCK'))
  const hashes = files.map(async (name) => [name, `${Bun.hash(await Bun.file(join(path, name)).bytes())}`] as const)
  return new Map((await Promise.all(hashes)).sort())
}
