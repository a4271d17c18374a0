import { afterAll, beforeAll, expect, test } from 'bun:test'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createKeyring } from '../../../../../mesh/identity/keyring.ts'
import { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import { createRecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import { put } from '../../../../../mesh/store/test/put.ts'
import { messageOf } from '../../../../../test/lab/failure.ts'
import { linesOf } from '../../../../../test/lab/warning-lines.ts'
import { linkedPeers } from '../../../../framework/test/peers.ts'
import { restoreSnapshot } from '../archive/snapshot.ts'
import { type Address, parseAddress } from '../destination/address.ts'
import { folderAt } from '../destination/folder.ts'
import { scheduleOf } from '../settings/schema.ts'
import { assignmentOf } from '../test/assignment.ts'
import { expiresAll, serveLifecycleBucket } from '../test/lifecycle-bucket.ts'
import { type Opened, openStore } from '../test/open-store.ts'
import { clusterFingerprint, clusterFingerprints, nameOf } from './name.ts'
import { newestFor } from './newest.ts'
import { servePeerCalls } from './peer-rpc.ts'
import { hourMs } from './plan.ts'
import { SnapshotScheduler } from './scheduler.ts'
import { testRestore } from './test-restore.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-kept-'))
const recoveryKey = createRecoveryKey()
const keyring = { ...(await createKeyring('home', Date.now())), recoveryPublicKey: recoveryKey.publicKey }
const liveKeyring = new LiveKeyring(keyring)
const beginMs = Date.parse('2027-03-01T00:00:00Z')
let opened: Opened

beforeAll(async () => {
  opened = await openStore(join(root, 'store'), 1)
  for (const key of ['a', 'b', 'c']) await opened.store.commit(put(key, `secret ${key}`))
}, 120_000)
afterAll(async () => {
  await opened.close()
  rmSync(root, { recursive: true, force: true })
})

/** Nodes over one store, in a time that the test moves. With `hasDestination`, the last copies to the folder `outside`. */
function clusterOf(count: number, schedule: Record<string, string> = {}, hasDestination = false) {
  /** The destinations of the cluster's settings, by the number of the node. */
  const shared: ((number: number) => Address)[] = []
  const directory = mkdtempSync(join(root, 'cluster-'))
  const outside = join(directory, 'outside')
  const { network, all, calls } = linkedPeers(count, beginMs)
  let nowMs = beginMs
  const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs }
  /** `stale` is what the nodes last saw of the schedule, if that differs from it. */
  const seen: { stale?: Record<string, string>; hasQuorum: boolean } = { hasQuorum: true }
  const removed: unknown[] = []
  const info = (message: string, fields?: object) => void (message === 'old snapshot removed' && removed.push(fields))
  const keepers = all.map((peers, number) => {
    const assignment = assignmentOf(peers.links.self, number, false)
    const destinations = hasDestination && number === count - 1 ? [parseAddress(outside)] : []
    const folder = join(directory, assignment.nodeName)
    const keeper = new SnapshotScheduler({
      store: opened.store,
      liveKeyring,
      assignment,
      clock,
      log: Object.assign(Object.create(log), { info }),
      peers,
      folder,
      destinations: () => [...destinations, ...shared.map((addressFor) => addressFor(number))],
      dueFile: `${folder}.due`,
      schedule: () => scheduleOf(seen.stale ?? schedule),
      readKeep: async () => (seen.hasQuorum ? scheduleOf(schedule).keep : Promise.reject(new Error('no quorum'))),
    })
    servePeerCalls(peers.tunnels, async () => keeper)
    return keeper
  })
  const last = keepers.at(-1)!
  const after = async (hours: number, running = keepers) => {
    nowMs += hours * hourMs
    await Promise.all(running.map((keeper) => keeper.round()))
  }
  const listed = async () => (await last.list()).snapshots.map(({ taken, nodes }) => `${taken.slice(8, 16)} ${nodes}`)
  return { directory, outside, network, keepers, last, after, listed, seen, removed, calls, shared }
}

/** One node with a destination, both holding `count` daily snapshots. */
async function withSnapshots(count: number) {
  const schedule = { keep: `${count}` }
  const cluster = clusterOf(1, schedule, true)
  mkdirSync(cluster.outside)
  for (let day = 0; day < count; day++) await cluster.after(24)
  const folder = join(cluster.directory, 's1')
  const namesIn = (path: string) => readdirSync(path).filter((name) => name.endsWith('.snapshot'))
  const held = () => [folder, cluster.outside].map((path) => namesIn(path).sort())
  return { ...cluster, schedule, folder, held, first: held()[0]! }
}

test('a restore that brings back a smaller keep adds a snapshot at once and removes none', async () => {
  const { after, schedule, folder, held, first, last, removed, outside } = await withSnapshots(5)
  schedule.keep = '2'
  writeFileSync(`${folder}.due`, '')
  await after(0.1)
  expect(existsSync(`${folder}.due`)).toBe(false)
  await after(1)
  const all = [...first, expect.any(String)]
  expect(held()).toEqual([all, all])
  expect(last.status.snapshots?.surplus).toBe(3)

  await after(24)
  const rotated = [...all.slice(1), expect.any(String)]
  expect(held()).toEqual([rotated, rotated])
  expect(removed).toEqual([folder, outside].map((from) => ({ name: first[0], from, keep: 2 })))

  const newest = held()[0]!.slice(-2)
  expect(await last.pruneEverywhere()).toEqual([])
  expect(held()).toEqual([newest, newest])
  expect(last.status.snapshots?.surplus).toBeUndefined()
}, 120_000)

test('a stale keep removes nothing, and neither does a node without quorum', async () => {
  const { after, schedule, seen, held, first, last } = await withSnapshots(3)
  const counts = () => held().map((names) => names.length)
  schedule.keep = '4'
  seen.stale = { keep: '1' }
  await after(24)
  expect(counts()).toEqual([4, 4])
  seen.hasQuorum = false
  await after(24)
  expect(await messageOf(last.pruneEverywhere())).toBe('no quorum')
  expect(counts()).toEqual([5, 5])
  seen.hasQuorum = true
  await after(1)
  expect(held().map(([oldest]) => oldest)).toEqual([first[1], first[1]])
}, 120_000)

test('snapshots after changes are restored first, but neither displace nor delay the scheduled ones', async () => {
  const { after, held, first, last, outside } = await withSnapshots(3)
  const changes: string[] = []
  for (let count = 0; count < 5; count++) {
    await after(1)
    changes.push(await last.take({ isAfterChange: true }))
  }
  const kept = [...first, ...changes.slice(-3)]
  expect(held()).toEqual([kept, kept])
  expect(last.status.snapshots).toMatchObject({ newest: { name: first.at(-1) }, surplus: undefined })
  expect(newestFor(clusterFingerprints(recoveryKey), await folderAt(outside).list(), Number.POSITIVE_INFINITY)).toBe(
    changes.at(-1)!,
  )
  await after(19)
  const next = [...kept.slice(1), expect.stringMatching(/Z\.snapshot$/)]
  expect(held()).toEqual([next, next])
  for (let day = 0; day < 3; day++) await after(24)
  expect(held().map((names) => names.length)).toEqual([3, 3])
  expect(held().join()).not.toContain('change')
}, 120_000)

test('snapshots by hand displace only each other, and leave with the schedule', async () => {
  const { after, held, first, last } = await withSnapshots(3)
  const byHand: string[] = []
  for (let count = 0; count < 7; count++) {
    await after(0.01)
    byHand.push(await last.take())
  }
  const kept = [...first, ...byHand.slice(-3)]
  expect([held(), last.status.snapshots?.surplus]).toEqual([[kept, kept], undefined])
  for (let day = 0; day < 3; day++) await after(24)
  expect(held().map((names) => names.filter((name) => !kept.includes(name)))).toEqual(held())
  expect(held().map(({ length }) => length)).toEqual([3, 3])
}, 120_000)

test('one node copies to a destination of the settings, and the next takes over if it fails or is away', async () => {
  const { after, keepers, network, outside, shared, directory } = clusterOf(4)
  mkdirSync(outside)
  const unreachable = new Set<number>()
  const pathFor = (number: number) => (unreachable.has(number) ? join(directory, 'missing') : outside)
  const uploaders = async () => {
    const all = await Promise.all(keepers.map(({ stock }) => stock.holdings()))
    return all.flatMap(({ node, destinations }) => (destinations.length > 0 ? node : []))
  }
  await after(1)
  shared.push((number) => ({ kind: 'folder', text: 's3://bucket', path: pathFor(number), isShared: true }))
  await after(1)
  expect([await uploaders(), readdirSync(outside).length]).toEqual([['s1'], 1])
  unreachable.add(0)
  await after(24)
  expect([await uploaders(), readdirSync(outside).length]).toEqual([['s1', 's2'], 2])
  unreachable.clear()
  await after(24)
  expect([await uploaders(), readdirSync(outside).length]).toEqual([['s1'], 3])
  network.cut('s1')
  for (const hours of [24, 0.25]) await after(hours, keepers.slice(1))
  expect(readdirSync(outside)).toHaveLength(4)
  shared[0] = () => ({ ...parseAddress(outside), isReadOnly: true })
  await after(1, [])
  await keepers[1]!.take()
  expect(readdirSync(outside)).toHaveLength(4)
}, 120_000)

test('prune reaches every node', async () => {
  const schedule = { keep: '3' }
  const { after, listed, last } = clusterOf(4, schedule)
  for (const hours of [1, 24, 24]) await after(hours)
  schedule.keep = '1'
  await after(1)
  expect(await listed()).toHaveLength(3)
  await last.pruneEverywhere()
  expect(await listed()).toEqual(['03T01:00 s1,s2,s3'])
}, 120_000)

test('one a day lies on three nodes, as many as asked, and is tried each week', async () => {
  const { after, listed, last } = clusterOf(4, { keep: '2' })
  await after(0.5)
  expect(await listed()).toEqual([])
  await after(0.5)
  for (let half = 0; half < 4; half++) await after(12)
  expect(await listed()).toEqual(['03T01:00 s1,s2,s3', '02T01:00 s1,s2,s3'])
  expect(last).toMatchObject({ status: { snapshots: { checked: '2027-03-01T01:00:00.000Z' } }, warnings: [] })
  await after(5 * 24)
  expect(last).toMatchObject({ status: { snapshots: { checked: '2027-03-08T01:00:00.000Z' } }, warnings: [] })
}, 120_000)

test('in a normal day only the keepers ask for inventories, and each node learns of the new snapshot', async () => {
  const { after, last, calls } = clusterOf(8)
  await after(1)
  calls.length = 0
  for (let hour = 0; hour < 23; hour++) await after(1)
  expect(calls).toEqual([])
  await after(1)
  expect(calls.filter((call) => !/^s[123] s[123] |^s1 s. snapshot-news/.test(call))).toEqual([])
  expect(last.status.snapshots?.newest).toMatchObject({ taken: '2027-03-02T01:00:00.000Z', nodes: ['s1', 's2', 's3'] })
}, 120_000)

test('the next node takes the place of one that is away, from a copy that is whole, until it is back', async () => {
  const { after, listed, keepers, network, directory } = clusterOf(4, { keep: '1' })
  await after(1)
  network.cut('s1')
  const name = nameOf(clusterFingerprint(keyring), beginMs + hourMs)
  truncateSync(join(directory, 's2', name), 500)
  await after(1, keepers.slice(1))
  expect(readFileSync(join(directory, 's4', name))).toEqual(readFileSync(join(directory, 's1', name)))
  expect(await messageOf(keepers[1]!.check())).toContain('is truncated')
  expect(linesOf(keepers[1]!.warnings)).toEqual([expect.stringContaining('a trial restore has failed')])
  await after(23, keepers.slice(1))
  await after(0.25, keepers.slice(1))
  expect(await listed()).toEqual(['02T01:15 s2,s3,s4'])
  expect(linesOf(keepers[1]!.warnings)).toEqual([])
  network.heal('s1')
  await after(24)
  expect(await listed()).toEqual(['03T01:15 s1,s2,s3'])
}, 120_000)

test('where the first does not take one, that is remarked on, and the second does', async () => {
  const { after, listed, last, keepers } = clusterOf(4)
  for (const hours of [2, 1]) await after(hours, [last])
  expect(linesOf(last.warnings)).toEqual([expect.stringContaining('no backup was taken yet')])
  for (const hours of [0, 0.25]) await after(hours, keepers.slice(1))
  expect(await listed()).toEqual(['01T03:15 s1,s2,s3'])
}, 120_000)

test('a node that starts before its links are up takes none of its own', async () => {
  const { after, listed, last, network } = clusterOf(4)
  await after(1)
  network.cut('s4')
  await after(5, [last])
  expect(linesOf(last.warnings)).toEqual([])
  network.heal('s4')
  await after(0.25)
  expect(await listed()).toEqual(['01T01:00 s1,s2,s3'])
}, 120_000)

test('a destination gets them when it is there, loses only what is ours and old, and gives the cluster back', async () => {
  const schedule = { keep: '1' }
  const { after, last, outside } = clusterOf(1, schedule, true)
  await after(0)
  expect(linesOf(last.warnings)).toEqual([expect.stringContaining('no such folder')])
  mkdirSync(outside)
  const ofDay = (day: number) => nameOf(clusterFingerprint(recoveryKey), beginMs + day * 24 * hourMs)
  const others = ['notes.txt', nameOf('00000000', beginMs), `${ofDay(0)}.keep`, ofDay(900)]
  for (const name of [...others, `${ofDay(0)}.0123abcd.part`]) writeFileSync(join(outside, name), '')
  await after(1)
  await after(23)
  expect(readdirSync(outside).sort()).toEqual([...others, ofDay(1)].sort())
  schedule.keep = 'thirty'
  for (let day = 0; day < 8; day++) await after(24)
  expect(readdirSync(outside)).toContain(ofDay(1))

  const files = await folderAt(outside).list()
  expect(() => newestFor(clusterFingerprints(recoveryKey), files, beginMs)).toThrow('dated in the future')
  expect(() => newestFor(clusterFingerprints(createRecoveryKey()), files, beginMs)).toThrow(
    'belong to different clusters',
  )
  const restore = { file: join(outside, ofDay(9)), dataDirectory: join(root, 'fresh'), nodeName: 'fresh', logger: log }
  expect(await messageOf(restoreSnapshot(restore))).toContain('give --recovery-key-file')
  await restoreSnapshot({ ...restore, recoveryKey: `\ufeff${recoveryKey.text}\r\n` })
  const fresh = await openStore(restore.dataDirectory, 2)
  const entry = await fresh.store.get('b')
  await fresh.close()
  expect(Buffer.from(entry!.value).toString()).toBe('secret b')
}, 120_000)

test('a trial passes over what was changed since, and fails for what differs', async () => {
  const { stock } = clusterOf(1).last
  const name = await stock.take()
  const { store } = opened
  await store.commit(put('c', 'changed'))
  expect(await testRestore(stock.read(name), { store, liveKeyring, log })).toEqual({ restored: 3, compared: 2 })
  const list = async () => ({ entries: [{ ...(await store.get('a'))!, value: Buffer.from('other') }], revision: 9 })
  const lagging = { list: async () => ({ ...(await list()), revision: 0 }) }
  expect((await testRestore(stock.read(name), { store: lagging, liveKeyring, log })).compared).toBe(0)
  expect(await messageOf(testRestore(stock.read(name), { store: { list }, liveKeyring, log }))).toContain(
    'a differs between the backup and the cluster',
  )
  expect(() => stock.read('../store/view/view.sqlite')).toThrow('not the name of a backup')
}, 120_000)

test('a lifecycle rule that is added later is reported at the next backup, until it is removed', async () => {
  await using bucket = serveLifecycleBucket(404)
  const { shared, after, last } = clusterOf(1)
  shared.push(() => ({ ...parseAddress('s3://backups'), credentials: () => bucket.credentials }))
  const warningsWith = async (lifecycle: string | number) => {
    bucket.lifecycle = lifecycle
    await after(24)
    return linesOf(last.warnings)
  }
  expect(await warningsWith(404)).toEqual([])
  expect(await warningsWith(expiresAll)).toEqual([expect.stringContaining('rule "tidy" deletes')])
  expect(await warningsWith(404)).toEqual([])
}, 120_000)
