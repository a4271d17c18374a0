/** A server of commit cf8d7a57 wrote the fixture, after n2 had taken over from n3. site-workloads-1.json has the other kinds. */
import { expect, test } from 'bun:test'
import { type ReplicatedVolume, volumeRecordPrefix } from '../../../../../api/object/volume-kind.ts'
import stored from '../../../../../test/fixtures/site-failover-1.json'
import {
  fenceAnnotation,
  fencedPrecondition,
  fenceMarkOf,
  fencePrefix,
  formatFenceMark,
  isSameFence,
} from '../../../../control/object/fencing.ts'
import { withOwnRecord } from '../../../../control/volume-state/copies.ts'
import { MemorySiteLogs } from '../../../../framework/test/memory-site-logs.ts'
import { logWith, pod } from '../test/log-with.ts'
import { Fencer } from './fencer.ts'
import {
  hasOpenFence,
  isExternal,
  isForgotten,
  isReplaced,
  promisesReset,
  recordKeysOf,
  removalsOf,
} from './records.ts'

const logs = new MemorySiteLogs('shop', 'other')
await logs.of('shop')!.commit(stored.map((record) => ({ ...record, version: 0 })))

test('a volume record of the first format names the primary', () => {
  const { key, value } = stored.find((record) => record.key.startsWith(volumeRecordPrefix))!
  const name = key.slice(volumeRecordPrefix.length)
  const outdated = { metadata: { name, uid: value.uid }, status: { epoch: 1, primary: 'n3' } } as ReplicatedVolume
  expect(withOwnRecord(outdated, logs).status).toMatchObject({ epoch: 4, primary: 'n2', copies: ['n3'] })
  const pod = { uid: 'first', name: 'retail/db', freezer: '', isOrdinal: false, volumes: [name] }
  expect(['n2', 'n3'].filter((node) => isReplaced(pod, node, logs.records))).toEqual(['n3'])
})

test('fences and guards of the first format still apply', () => {
  expect(['n2', 'n3'].filter((node) => fencedPrecondition(logs.records.list(fencePrefix), node))).toEqual(['n3'])
  const silenceOf = () => ({ fromMs: 0, toMs: 0 })
  expect(new Fencer('n3').changes(logs.own, silenceOf, 0, { silenceOf })).toMatchObject([{ key: 'fences/n2' }])
})

test('only a complete fence is a precondition', () => {
  const fences = logWith({ 'fences/a': { isComplete: false }, 'fences/b': { isComplete: true } }).own.records
  const of = (node: string) => fencedPrecondition(fences.list(fencePrefix), node)
  expect([of('a'), of('b')]).toEqual([undefined, { key: 'fences/b', version: 100 }])
})

const on = (primary: string, returnedAfter?: number) => ({ 'volumes/data': { status: { primary }, returnedAfter } })
const ordinal = (uid: string, node: string) => ({ 'pods/shop/db-0': { uid, node } })

test.each<[object, object, boolean, boolean]>([
  [{}, {}, false, false],
  [ordinal('second', 'a'), {}, true, false],
  [ordinal('first', 'b'), {}, true, false],
  [ordinal('first', 'b'), { isOrdinal: false }, false, false],
  [on('b'), { volumes: ['new', 'data'] }, true, true],
  [on('b', 1), {}, false, true],
])('with the records %j, the pod %j is replaced: %p, and forgotten: %p', (changes, more, replaced, forgotten) => {
  const { records } = logWith({ ...ordinal('first', 'a'), ...on('a'), ...changes }).own
  expect([isReplaced({ ...pod, ...more }, 'a', records), isForgotten({ ...pod, ...more }, records)]).toEqual([
    replaced,
    forgotten,
  ])
})

test("a Deployment's pod depends only on its volumes", () => {
  expect(recordKeysOf({ ...pod, isOrdinal: false })).toEqual(['volumes/data'])
})

test.each<[object, string, boolean]>([
  [{ ...ordinal('first', 'a'), ...on('a') }, 'a', true],
  [on('b', 1), 'a', true],
  [{}, 'a', true],
  [{}, 'ab', false],
  [on('b'), 'a', false],
  [ordinal('first', 'b'), 'a', false],
])('with the records %j and the voters %s, a removed server is forgotten: %p', (records, voters, isDeleted) => {
  const { own } = logWith({ 'guards/b': {}, 'guards/c': {}, ...records }, voters)
  const deletions = [
    { key: 'guards/b', version: 100, value: null },
    { key: 'fences/b', version: 0, value: null },
  ]
  expect(removalsOf(own, (node) => node === 'b')).toEqual(isDeleted ? deletions : [])
})

test('a promise of a reset, an open fence and an external volume are recognized', () => {
  const { own, put } = logWith({ 'guards/a': { resetsHost: true }, 'fences/a': { isComplete: true } })
  expect([...'ab'].map((node) => promisesReset(node, own.records))).toEqual([true, undefined])
  expect(hasOpenFence(own.records)).toBe(false)
  put({ 'fences/b': { isComplete: false } })
  expect(hasOpenFence(own.records)).toBe(true)
  expect([isExternal(pod), isExternal({ ...pod, hasExternalVolumes: true })]).toEqual([false, true])
})

const marked = (text: string) => ({ metadata: { annotations: { [fenceAnnotation]: text } } })

test.each([
  [{ id: 'a/1', isComplete: false, atMs: 0 }, 'lease-ended,1970-01-01T00:00:00.000Z,a/1'],
  [{ id: 'a/1', isComplete: true, atMs: 0, hasFailedDisk: true }, 'complete,1970-01-01T00:00:00.000Z,a/1,disk-failed'],
])('the mark %j on a Node is %s', (mark, text) => {
  expect([formatFenceMark(mark), fenceMarkOf(marked(text))]).toEqual([text, mark])
  expect([fenceMarkOf({}), fenceMarkOf(marked('complete,never,a/1'))]).toEqual([undefined, undefined])
  expect(['a/1', 'a/2'].map((id) => isSameFence(marked(text), marked(`complete,2027,${id}`)))).toEqual([true, false])
})
