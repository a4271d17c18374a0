import { expect, test } from 'bun:test'
import { siteOwnerAnnotation } from '../../../../../api/object/volume-kind.ts'
import { failOver, failoverDueInMs, type Member, promoteSet, type SetOptions, type SetPromotion } from './failover.ts'
import type { HolderReport } from './holder-report.ts'
import { lostPeriod, possibleLossSeconds } from './loss.ts'
import type { NodeFacts } from './node-facts.ts'
import { alone, inSync, mirrored, newest, nodesOf, outdated, report, specOf } from './test/samples.ts'

type Changes = Record<string, Partial<NodeFacts>>
const copies = (...reports: Partial<HolderReport>[]): Member => ({
  spec: specOf(1),
  status: { ...alone, copies: ['a2', 'a3', 'b1'] },
  reports: reports.map((more) => ({ ...report, newest, lagSeconds: 300, ...more })),
})
const auto = copies({})
const manual: Member = { ...auto, spec: { ...auto.spec, policy: { ...auto.spec.policy, failover: 'manual' } } }
const awaitsMirror: Member = { ...auto, spec: { ...auto.spec, prefersMirror: true } }
const stored: Member = { ...auto, spec: { ...auto.spec, policy: { ...auto.spec.policy, allowsLoss: undefined } } }
const mirror: Member = { spec: specOf(0, 'mirrored'), status: mirrored, reports: [inSync] }
const bound = (member: Member): Member => ({
  ...member,
  metadata: { annotations: { [siteOwnerAnnotation]: '{"site":"a"}' } },
})
const stopped = (one: Member, flushed: boolean): Member => ({
  ...one,
  status: { ...one.status, handover: { to: 'a2', shutdownOf: 'boot', flushed } },
})
const nodes = (changes: Changes = {}) => nodesOf('a1 a2 a3 b1', { a1: { health: 'dead', forMs: 60_000 }, ...changes })
const outcome = (result: SetPromotion | undefined) =>
  !result ? 'not due' : 'to' in result ? `to ${result.to}` : result.refusal
const off: Changes = { a1: { health: 'out-of-service' } }

test.each<[string, NodeFacts['health'], Member[], number | undefined]>([
  ['copied', 'dead', [auto], 35_000],
  ['copied', 'away', [auto], undefined],
  ['auto and manual', 'dead', [auto, manual], undefined],
  ['manual and auto', 'dead', [manual, auto], undefined],
  ['manual, flushed for a shutdown', 'dead', [stopped(manual, true)], 35_000],
  ['manual, not flushed', 'dead', [stopped(manual, false)], undefined],
  ['manual', 'out-of-service', [manual], undefined],
  ['manual, mirrored', 'out-of-service', [{ ...mirror, spec: { ...manual.spec, mode: 'mirrored' } }], 0],
  ['protected', 'dead', [bound(awaitsMirror)], undefined],
  ['protected', 'out-of-service', [awaitsMirror], undefined],
  ['protected, flushed', 'dead', [stopped(awaitsMirror, true)], 35_000],
  ['protected, not flushed', 'dead', [stopped(awaitsMirror, false)], undefined],
  ['mirrored and protected', 'dead', [mirror, awaitsMirror], undefined],
  ["release 0.6.0's", 'dead', [stored], undefined],
  ['mirrored', 'dead', [mirror], 0],
  ['mirrored and copied', 'dead', [mirror, auto], 35_000],
  ['bound', 'dead', [bound(auto)], 17_000],
  ['bound and unbound', 'dead', [bound(auto), auto], 35_000],
])('the wait of %s volumes whose primary has been %s for 10 s', (_, health, set, dueInMs) => {
  expect<unknown>(failoverDueInMs(set, nodes({ a1: { health, forMs: 10_000 } }).get('a1')!)).toBe(dueInMs)
})

const taken = (takenAtMs: number, lagSeconds?: number) => copies({ lagSeconds, newest: { ...newest, takenAtMs } })

test.each<[string, Member[], Changes]>([
  ['not due', [], {}],
  ['not due', [auto, manual], {}],
  ['to a2', [auto], { a2: { forMs: 120_000 } }],
  ['lack 939 s', [auto], { a2: { forMs: 119_999 } }],
  ['lack 999 s', [copies({ isUnchecked: true })], {}],
  ['a2 is not ready', [auto], { a2: { health: 'away' } }],
  ['^the copy on a2 may lack 301 s', [copies({ lagSeconds: 301 })], {}],
  ['^PVC data: the copy on a2 may lack 301 s', [auto, copies({ lagSeconds: 301 })], {}],
  ['lack 301 s', [copies({ lagSeconds: 301 })], { a1: { health: 'out-of-service', forMs: 60_000 } }],
  ['to a2', [stopped(awaitsMirror, true)], {}],
  ['^a3 may lack acknowledged', [{ ...stopped(awaitsMirror, true), reports: copies({ node: 'a3' }).reports }], {}],
  [
    '^a2 may lack acknowledged',
    [{ ...stopped(awaitsMirror, true), reports: copies({ isUnchecked: true }).reports }],
    {},
  ],
  [
    '^b1 may lack acknowledged',
    [{ ...copies({ node: 'b1' }), spec: mirror.spec, status: { ...mirrored, copies: ['b1'] } }],
    off,
  ],
  ['^a2 may lack acknowledged', [{ ...mirror, status: outdated }], off],
  ['to a3', [copies({ lagSeconds: 301 }, { node: 'a3' })], {}],
  ['to a3', [copies({ isDamaged: true }, { node: 'a3' })], {}],
  ['to a3', [copies({ isUnchecked: true }, { node: 'a3' })], {}],
  ['^the copy on a2 is damaged$', [copies({ node: 'a1', primaryEpoch: 1 }, { isDamaged: true })], {}],
  ['to a2', [taken(940_000)], {}],
  ['unknown period', [taken(940_001)], {}],
  ['lack 301 s', [taken(940_000, 301)], { a2: { forMs: 0 } }],
  ['unknown period', [{ ...auto, status: { ...auto.status, populated: false } }], {}],
  ['to a2', [mirror], {}],
  ['lack 301 s', [copies({ lagSeconds: 301 }, { node: 'a1', missing: true })], {}],
  ['to a2', [bound(copies({ primarySilentMs: 90_000 }))], {}],
  ['lack 331 s', [bound(copies({ primarySilentMs: 91_000 }))], {}],
  ['lack 939 s', [bound(auto)], {}],
  ['to a2', [bound(copies({ lagSeconds: 423, currentAgoMs: 423_000, primaryQuietMs: 173_000 }))], {}],
  ['lack 301 s', [copies({ lagSeconds: 361, currentAgoMs: 361_000 })], {}],
  ['lack 420 s', [copies({ primarySilentMs: 190_000, primaryQuietMs: 70_000 })], {}],
])('automatic failover %#: %s', (expected, set, changes) => {
  expect(outcome(failOver(set, nodes(changes), 1e6))).toMatch(new RegExp(expected))
})

const fresh = { currentAgoMs: 160_000, primaryQuietMs: 70_000 }
const stale = { ...fresh, currentAgoMs: 160_001 }
const stopping = (flushed: boolean, copy: Partial<HolderReport>): Member => ({
  ...bound(copies(copy)),
  status: { ...auto.status, handover: { to: 'a2', flushed } },
})

test.each<[string, number[], Member, Changes]>([
  ['a fresh copy', [], bound(copies(fresh)), {}],
  ['a stale copy', [230_000], bound(copies(stale)), {}],
  ['an unbound volume', [], copies(stale), {}],
  ['the out-of-service taint', [], bound(copies({ ...stale, bootWaitMs: 9000 })), off],
  ['a standby that has just booted', [9000], bound(copies({ ...fresh, bootWaitMs: 9000 })), {}],
  ['an unfinished shutdown', [230_000], stopping(false, fresh), {}],
  ['a finished shutdown, last night', [], stopping(true, { bootWaitMs: 9000 }), {}],
])('the wait for the primary with %s', (_, waitsMs, member, changes) => {
  expect(failOver([member], nodes(changes), 1e6)).toMatchObject({ to: 'a2', waits: waitsMs.map((ms) => ({ ms })) })
})

test('only a promotion with loss needs a pod that can start', () => {
  const decide = (member: Member, isCertain: boolean) =>
    failOver([member], nodes(), 1e6, { obstacleOn: () => ({ reason: 'why', isCertain }) })
  expect(decide(auto, true)).toEqual({ refusal: 'why' })
  expect(decide(bound(copies(fresh)), false)).toMatchObject({ waits: [{ reason: 'why' }] })
  expect(decide(bound(mirror), true)).toMatchObject({ to: 'a2', waits: [] })
})

test.each<[number | undefined, NodeFacts['health'], Partial<HolderReport>]>([
  [100, 'away', { currentAgoMs: 100_000 }],
  [40, 'out-of-service', { currentAgoMs: 100_000 }],
  [0, 'dead', { currentAgoMs: 60_000 }],
  [300, 'dead', { currentAgoMs: 59_000 }],
  [300, 'dead', { primarySilentMs: 900_000 }],
  [undefined, 'dead', { node: 'removed' }],
])('the possible loss is %p s if the primary has been %s for a minute: %j', (seconds, health, copy) => {
  expect<unknown>(
    possibleLossSeconds(auto, copies(copy).reports[0]!, nodes({ a1: { health, forMs: 60_000 } }), 1e6),
  ).toBe(seconds)
})

test('a failover records the period of its loss', () => {
  const unchecked = copies({ ...fresh, isUnchecked: true }).reports[0]!
  expect(lostPeriod(auto, unchecked, nodes().get('a1')!, 1e6).since).toBe('1970-01-01T00:00:01Z')
  expect(failOver([copies(fresh)], nodes(), 1e6)).toHaveProperty('promoted.0.state.lostWrites', [
    { epoch: 2, from: 'a1', seconds: 90, since: '1970-01-01T00:14:00Z', until: '1970-01-01T00:15:30Z' },
  ])
})

test('in a bound namespace, that period lasts until an isolated primary is fenced', () => {
  expect(failOver([bound(copies(fresh))], nodes(), 1e6)).toHaveProperty(
    'promoted.0.state.lostWrites.0.until',
    '1970-01-01T00:16:00Z',
  )
})

test('a ninth loss merges the two oldest', () => {
  const member = copies(fresh)
  const lost = (epoch: number) => ({ epoch, from: 'a1', since: `${epoch}:00`, until: `${epoch}:05`, seconds: 5 })
  member.status.lostWrites = [1, 2, 3, 4, 5, 6, 7, 8].map(lost)
  const result = failOver([member], nodes(), 1e6)
  expect(result).toHaveProperty('promoted.0.state.lostWrites.0', { ...lost(1), until: '2:05', seconds: 10 })
  expect(result).toHaveProperty('promoted.0.state.lostWrites.length', 8)
})

test.each([
  ['to a2', 66],
  ['lack 71 s', 71],
])('with maxLoss just above the interval, an ordinary power cut still fails over: %s', (expected, seconds) => {
  const member = bound(copies({ ...fresh, lagSeconds: 60, currentAgoMs: fresh.primaryQuietMs + seconds * 1000 }))
  member.spec.policy.maxLossSeconds = 61
  expect(outcome(failOver([member], nodes(), 1e6))).toContain(expected)
})

const both = copies({}, { node: 'a3' })
const flushed: Member = { ...both, status: { ...both.status, handover: { to: 'a3', flushed: true } } }

test.each<[string, Member[], Changes, SetOptions]>([
  ['to a2', [both], {}, {}],
  ['to a3', [both], {}, { to: 'a3' }],
  ['there is no node c1', [both], {}, { to: 'c1' }],
  ['b1 has no copy or does not answer', [both], {}, { to: 'b1' }],
  ['to a3', [both], { a2: { isCordoned: true } }, {}],
  ['to a3', [both], { a2: { site: 'b' }, a3: { isCordoned: true } }, {}],
  ['to a3', [flushed], { a3: { site: 'b' } }, {}],
  ['to a2', [both, flushed], {}, {}],
  ['to a3', [{ ...flushed, status: { ...flushed.status, populated: false } }], { a3: { site: 'b' } }, {}],
  ['to a3', [both, copies({ node: 'a3' })], {}, {}],
  ['to b1', [copies({}, { node: 'b1', newest: { ...newest, sequence: 2 } })], {}, {}],
  [
    'to a3',
    [
      copies(
        { isDamaged: true, diverged: [{ snapshot: 's', keptAtMs: 0 }] },
        { node: 'a3', isDamaged: true, newest: { ...newest, sequence: 2 } },
      ),
    ],
    {},
    {},
  ],
  ['to a2', [{ ...both, status: { ...both.status, primary: 'removed' } }], {}, {}],
  ['b1 is outside site a', [bound(copies({ node: 'b1' }))], {}, { isForced: true }],
  ['a2 has no complete copy', [copies({ newest: undefined })], {}, {}],
  ['no node with a copy', [], {}, {}],
])('promotion %#: %s', (expected, set, changes, options) => {
  expect(outcome(promoteSet(set, nodes(changes), options))).toContain(expected)
})

test.each<[boolean, Member, Changes, SetOptions]>([
  [false, bound(auto), {}, {}],
  [true, bound(auto), {}, { isForced: true }],
  [true, bound(auto), {}, { isStopped: true }],
  [true, bound(auto), off, {}],
  [false, auto, off, {}],
  [false, bound(mirror), off, {}],
])('promotion %# is marked to skip the fence: %p', (forced, member, changes, options) => {
  expect(promoteSet([member], nodes(changes), options)).toHaveProperty('promoted.0.state.promotion', {
    from: 'a1',
    ...(forced && { forced }),
  })
})
