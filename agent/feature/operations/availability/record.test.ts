import { afterAll, expect, test } from 'bun:test'
import { appendFileSync, copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mergeRecords, type NodeRecord } from './merge.ts'
import { reportOf } from './query.ts'
import { AvailabilityRecord, type Change, limits, observerId, type RecordedSubject, windowMs } from './record.ts'
import { RecordFile } from './record-file.ts'
import { percentText } from './shared/report.ts'
import { availabilityText } from './text.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-availability-'))
afterAll(() => rmSync(directory, { recursive: true }))

const db: RecordedSubject = { type: 'workload', kind: 'StatefulSet', namespace: 'shop', namespaceUid: 'u1', name: 'db' }
const at = (seconds: number, state: string, more: Partial<Change> = {}): Change => ({
  atMs: seconds * 1000,
  state,
  ...more,
})
const nodeRecord = (node: string, changes: Change[], sight = [at(0, 'serving')]): NodeRecord => ({
  node,
  tracks: [
    { id: observerId, sinceMs: 0, changes: sight },
    { id: 'db', subject: db, sinceMs: changes[0]!.atMs, changes },
  ],
})
const merged = (...records: NodeRecord[]) => mergeRecords(records, 0, 1000_000)[0]!

test('each loss of a loose cable is an outage, although the server itself saw its pod run', () => {
  const losses = [100, 200, 300]
  const seen = losses.flatMap((from) => [at(from, 'down', { silentNodes: ['s2'] }), at(from + 17, 'serving')])
  const blind = losses.flatMap((from) => [at(from, 'unknown', { cause: 'disconnected' }), at(from + 17, 'serving')])
  const result = merged(
    nodeRecord('s1', [at(0, 'serving'), ...seen]),
    nodeRecord('s2', [at(0, 'serving')], [at(0, 'serving'), ...blind]),
  )
  expect(result).toMatchObject({ outageCount: 3, downSeconds: 51, unknownSeconds: 0, availability: 0.949 })
  expect(result.outages[0]).toMatchObject({ seconds: 17, cause: 'the server s2 was disconnected from the network' })
})

test('time is unknown only while no node observed, and is not available', () => {
  const off = (from: number, to: number) => [
    at(0, 'serving'),
    at(from, 'unknown', { cause: 'stopped' }),
    at(to, 'serving'),
  ]
  const result = merged(
    nodeRecord('s1', [at(0, 'serving')], off(100, 300)),
    nodeRecord('s2', [at(0, 'serving')], off(200, 400)),
  )
  expect(result).toMatchObject({ outageCount: 0, unknownSeconds: 100, availability: 0.9 })
})

test('an outage names the power cut before it, and leaves out a cause that lasted for a moment', () => {
  const sight = [at(0, 'serving'), at(100, 'unknown', { cause: 'interrupted' }), at(200, 'serving')]
  const down = (seconds: number, cause: string) => at(seconds, 'down', { cause })
  const changes = [at(0, 'serving'), down(200, 'a'), down(205, 'b'), down(205.2, 'c'), at(210, 'serving')]
  expect(merged(nodeRecord('s1', changes, sight)).outages[0]!.cause).toBe(
    'its servers lost power or crashed, then a, then c',
  )
})

test('time at zero replicas counts neither way, also while no node observes it', () => {
  const changes = [at(0, 'serving'), at(90, 'down', { cause: 'no pod was ready' }), at(100, 'idle')]
  const result = merged(nodeRecord('s1', changes, [at(0, 'serving'), at(500, 'unknown')]))
  expect(result).toMatchObject({ servingSeconds: 90, unknownSeconds: 0, availability: 0.9 })
})

test("the holder's outage outweighs what other nodes assume, and an outage that lasts has no end", () => {
  const holder = nodeRecord('s1', [
    at(0, 'serving', { isHolder: true }),
    at(990, 'down', { isHolder: true, cause: 'x' }),
  ])
  expect(merged(holder, nodeRecord('s2', [at(0, 'serving')])).outages).toEqual([
    { since: '1970-01-01T00:16:30.000Z', seconds: 10, cause: 'x' },
  ])
})

test('a report names the nodes that did not respond, and hides a deleted namespace', () => {
  const peer = { key: '', name: 's1', number: 1, joinedMs: 0 }
  const results = [{ peer, response: { tracks: [...nodeRecord('s1', [at(0, 'serving')]).tracks], isFull: false } }]
  const reportFor = (uid: string) => reportOf(results, ['s1', 's2'], (one) => one.namespaceUid === uid, 1000)
  expect(reportFor('u2').subjects).toEqual([])
  expect(availabilityText(reportFor('u1'))).toMatch(
    /StatefulSet shop\/db +100% .*Unknown: the records of s2 are missing/s,
  )
  expect([0.9999999, 0.9999].map(percentText)).toEqual(['99.999%', '99.990%'])
})

test('the first format opens, and the time after its last confirmation is unknown', async () => {
  const path = join(directory, 'fixture')
  copyFileSync(join(import.meta.dir, '../../../../test/fixtures/availability-1.jsonl'), path)
  const tracks = [...(await RecordFile.open(path)).record.tracks.values()]
  const [workload, address] = mergeRecords([{ node: 's1', tracks }], 0, 1800001000_000)
  expect(workload).toMatchObject({ name: 'db', servingSeconds: 880, downSeconds: 20, unknownSeconds: 100 })
  expect(workload!.outages[0]!.cause).toBe('the server s2 did not respond, then a new pod was starting')
  expect(address).toMatchObject({ type: 'address', address: '192.168.1.243', availability: 0.9 })
})

test('an idle record appends one short line, and a torn write loses only itself', async () => {
  const path = join(directory, 'torn')
  const file = await RecordFile.open(path)
  file.set(observerId, undefined, at(0, 'serving'))
  file.set('db', db, at(0, 'serving'))
  await file.save(1000)
  const before = readFileSync(path, 'utf8')
  file.set('db', db, at(2, 'serving'))
  await file.save(5000)
  expect(readFileSync(path, 'utf8')).toBe(`${before}{"aliveMs":5000}\n`)
  appendFileSync(path, '{"id":"db","sinceMs":6000,"changes":[{"atMs":6000,"state":"down"}]}\n{"alive')
  const reopened = await RecordFile.open(path)
  reopened.set('db', db, at(9, 'idle'))
  await reopened.save(9000)
  const { record } = await RecordFile.open(path)
  expect(record.tracks.get('db')!.changes).toEqual([at(0, 'serving'), at(9, 'idle')])
  expect(record.tracks.get(observerId)!.changes[1]).toEqual(at(5, 'unknown', { cause: 'interrupted' }))
})

test('at the limits, a flapping workload loses its own history, and a namespace cannot displace another', () => {
  const record = new AvailabilityRecord()
  const add = (id: string, namespaceUid: string, changes: Change[]) =>
    record.add({ id, subject: { ...db, namespaceUid }, sinceMs: 0, changes })
  add('quiet', 'u1', [at(0, 'serving'), at(1, 'down'), at(2, 'serving')])
  const flapping = Array.from({ length: 3000 }, (_, index) => at(index, index % 2 ? 'serving' : 'down'))
  for (let index = 0; index < 15; index++) add(`flaps ${index}`, 'u2', flapping)
  const lengths = [...record.tracks.values()].map(({ changes }) => changes.length)
  expect(lengths[0]).toBe(3)
  expect(lengths.reduce((a, b) => a + b)).toBeLessThanOrEqual(limits.changes)
  for (let index = 0; index < 600; index++) add(`many ${index}`, 'u2', [at(0, 'serving')])
  expect([record.tracks.size, record.isFull]).toEqual([1 + limits.tracksPerNamespace, true])
  expect(add('other', 'u3', [at(0, 'serving')])).toBe(true)
  record.prune(windowMs + 1500, ({ namespaceUid }) => namespaceUid === 'u1')
  expect([...record.tracks.values()].map(({ changes }) => changes)).toEqual([[at(1, 'down'), at(2, 'serving')]])
})

test('a route that got its pool address right after its creation is listed once', () => {
  const addressesAfter = (seconds: number) => {
    const subject = { ...db, type: 'address', kind: 'Ingress' }
    const tracks = [
      { id: observerId, sinceMs: 0, changes: [at(0, 'serving')] },
      { id: 'nodes', subject, sinceMs: 0, changes: [at(0, 'serving'), at(seconds, 'idle')] },
      { id: 'pool', subject: { ...subject, address: 'x' }, sinceMs: seconds * 1000, changes: [at(seconds, 'serving')] },
    ]
    return mergeRecords([{ node: 's1', tracks }], 0, 1000_000).map(({ address }) => address)
  }
  expect([addressesAfter(2), addressesAfter(500)]).toEqual([['x'], [undefined, 'x']])
})
