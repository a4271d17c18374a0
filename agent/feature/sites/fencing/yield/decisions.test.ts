import { expect, test } from 'bun:test'
import type { OwnSiteLog } from '../../../../framework/state/site-logs.ts'
import { type DiskSample, type DiskState, faultOf, nextDiskState } from '../protocol/fault.ts'
import { acceptance, canYield, isFault, nextOutage, type Outage, type PodFacts } from './decisions.ts'

const hung = { isWaiting: true, progress: 0 }

test.each<[string, (second: number) => DiskSample | undefined, number | undefined]>([
  ['fails', (progress) => ({ error: 'EIO', isWaiting: false, progress }), 30],
  ['hangs', () => hung, 30],
  ['is idle', () => ({ ...hung, isWaiting: false }), undefined],
  ['completes one request in 25 s', (second) => ({ ...hung, progress: Math.floor(second / 25) }), undefined],
  ['fails now and then', (progress) => ({ ...hung, progress, error: progress % 20 ? 'EIO' : undefined }), undefined],
  ['hangs while the whole host is paused', (second) => (second > 0 && second < 100 ? undefined : hung), 130],
])('the second at which a disk that %s is faulty', (_, sampleAt, expected) => {
  let state: DiskState | undefined
  const found = [...Array(200).keys()].find((second) => {
    const sample = sampleAt(second)
    if (sample) state = nextDiskState(state, sample, second * 1000)
    return sample && faultOf({ images: '', accepted: [] }, state!, sample)
  })
  expect(found).toBe(expected)
})

test('a fault of the node ends when no agent renews it', () => {
  const order = { images: '', accepted: [], nodeFault: { reason: '', untilMs: 10 } }
  const kinds = [9, 10].map((atMs) => faultOf(order, { atMs, progress: 0, faultyMs: 0 }, hung)?.kind)
  expect(kinds).toEqual(['node', undefined])
})

const waiting: PodFacts = { uid: '1', name: 'shop/db-0', isRunning: false }
const failing = { ...waiting, runtimeError: 'no address' }
const running = { ...failing, uid: '2', isRunning: true }

/** The steps are 30 s apart. */
test.each<[string, PodFacts[][], boolean, number[]]>([
  ['a runtime error counts after a minute', [[failing], [failing], [failing]], false, [0, 0, 1]],
  ['a wait does not count', [[waiting], [waiting], [waiting]], false, [0, 0, 0]],
  ['a start resets the time', [[failing], [running], [failing], [failing]], false, [0, 0, 0, 0]],
  ['a runtime error moves no running pod', Array(3).fill([failing, running]), false, [0, 0, 0]],
  ['a lost volume does', Array(3).fill([{ ...waiting, volumeError: 'missing' }, running]), false, [0, 0, 1]],
  ['a yield outlasts its pod by a minute', [[failing], [], []], true, [1, 1, 0]],
  ['a repair ends a yield at once', [[failing], [waiting]], true, [1, 0]],
])('%s', (_, steps, hasYielded, expected) => {
  let outage: Outage | undefined
  const faults = steps.map((pods, step) => {
    outage = nextOutage(outage, pods, hasYielded, step * 30_000)
    return Number(outage !== undefined && isFault(outage))
  })
  expect(faults).toEqual(expected)
})

function logOf(values: Record<string, object>, voters = ['a', 'b']): OwnSiteLog {
  const all = Object.entries(values).map(([key, value]) => ({ key, value, version: 7 }))
  const list = (prefix: string) => all.filter(({ key }) => key.startsWith(prefix))
  return { status: { voters }, records: { list, get: (key: string) => list(key)[0] } } as OwnSiteLog
}

const request = { kind: 'disk', reason: 'EIO', node: 'a', atMs: 1_000_000 } as const

test('only a server with pods or volumes, and a lease from grants, can yield', () => {
  const usual = { 'guards/a': { waitMs: 1 }, 'pods/shop/db-0': { node: 'a' } }
  const changes: object[] = [
    {},
    { 'guards/a': {} },
    { 'pods/shop/db-0': { node: 'b' } },
    { 'fences/a': { yielded: request } },
  ]
  expect(changes.map((change) => canYield('a', logOf({ ...usual, ...change }).records))).toEqual([
    true,
    false,
    false,
    false,
  ])
})

test('an acceptance continues an open fence, and fails if the standby is fenced', () => {
  expect(acceptance(request, 'b', logOf({ 'fences/a': { id: 'open', leaseEnded: true } }))).toMatchObject([
    { key: 'fences/a', version: 7, value: { id: 'open', leaseEnded: true, yielded: { kind: 'disk' } } },
    { key: 'fences/b', version: 0 },
    { key: 'yields/last', version: 0, value: request },
  ])
})

test('a yield is refused for ten minutes after another, and for the only voter', () => {
  const after = (atMs: number) => acceptance(request, 'b', logOf({ 'yields/last': { ...request, atMs } }))
  expect([400_001, 400_000, 1e12].map(after).map(Array.isArray)).toEqual([false, true, true])
  expect(acceptance(request, 'b', logOf({}, ['a']))).toContain('only vote')
})

test.each([
  ['disk', 'node', true],
  ['disk', 'disk', false],
  ['node', 'node', false],
  ['node', 'disk', false],
] as const)("a %s fault is accepted despite the standby's %s fault or yield: %p", (kind, otherKind, isAccepted) => {
  const [asked, other] = [
    { ...request, kind },
    { ...request, kind: otherKind },
  ]
  const results = [acceptance(asked, 'b', logOf({}), other), acceptance(asked, 'b', logOf({ 'yields/last': other }))]
  expect(results.map(Array.isArray)).toEqual([isAccepted, isAccepted])
})
