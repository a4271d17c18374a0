import { expect, test } from 'bun:test'
import { logWith } from '../test/log-with.ts'
import { switching } from './arp.ts'
import type { Mode } from './contract.ts'
import { Fencer } from './fencer.ts'
import { grants } from './grants.ts'
import { expiredLease, withConfirmation } from './lease.ts'
import { fenceWaitsOf, modeOf, reliesOnGrants } from './mode.ts'

test.each<[string, Parameters<typeof modeOf>[0], Mode['name']]>([
  ['a guard without an order', undefined, 'switching'],
  ['a guard that was ordered to use grants', { usesGrants: true }, 'grants'],
  ['a server that has published a wait', { waitMs: 25_000 }, 'grants'],
  ['a new server, or a server whose port is blocked', { isPathProven: false }, 'switching'],
  ['a server to which all peers grant', { isPathProven: true }, 'grants'],
])('the mode of %s', (_, facts, name) => {
  expect(modeOf(facts).name).toBe(name)
})

test('only a record with a wait shows a lease from grants', () => {
  const { own, put } = logWith({ 'guards/a': { hosts: {} } })
  expect(fenceWaitsOf(own.records)).toBeUndefined()
  put({ 'guards/b': { hosts: {}, waitMs: 25_000 } })
  expect(fenceWaitsOf(own.records)).toEqual({ b: 25_000 })
  expect([...'abc'].map((node) => reliesOnGrants(node, own.records))).toEqual([false, true, false])
})

test.each([
  ['switching', switching, 9999, { b: 4000 }],
  ['grants', grants, 9999, { c: 5000 }],
  ['grants', grants, 10_000, {}],
])('the responses that extend a lease in the mode %s', (_, mode, nowMs, answeredMs) => {
  const responses = { replies: [{ host: 'b', askedMs: 4000 }], grants: { c: 5000 }, nowMs }
  expect(mode.extendLease(withConfirmation(expiredLease, 0), responses).answeredMs).toEqual(answeredMs)
})

test.each([
  [
    'switching',
    switching,
    { probes: [false, true], mayBeQuiet: [false, false], accepts: [6], resetsHost: false, waitMs: undefined },
  ],
  [
    'grants',
    grants,
    { probes: [false, false], mayBeQuiet: [true, false], accepts: [6, 7, 30], resetsHost: true, waitMs: 49_000 },
  ],
])('what a guard does in the mode %s', (_, mode, expected) => {
  expect<unknown>({
    probes: [4999, 5000].map(mode.probes),
    mayBeQuiet: [2999, 3000].map(mode.mayBeQuiet),
    accepts: [6, 7, 30, 31].filter((seconds) => mode.acceptsWatchdog(seconds, 6)),
    resetsHost: mode.resetsHost,
    waitMs: mode.waitToPublish(30_000),
  }).toEqual(expected)
})

test.each([
  [50_000, false, true, switching],
  [45_000, false, false, grants],
  [35_000, false, true, grants],
  [23_000, true, true, grants],
])('a recovery takes %d ms (only mirrors: %p, prompt pair: %p)', (ms, hasOnlyMirrors, isPromptPair, mode) => {
  expect(mode.recoveryMs({ waitMs: 25_000, verdictMs: 20_000, hasOnlyMirrors, isPromptPair })).toBe(ms)
})

type Period = [fromMs: number, toMs: number] | undefined
const usual = {
  waitMs: 25_000 as number | undefined,
  hosts: 'a',
  voters: 'ab',
  heardMs: 0,
  quietMs: undefined as number | undefined,
  unanswered: undefined as Period,
  ungranted: undefined as Period,
}
const byArp = { waitMs: undefined }

/** Returns a function that tells what the server `a` writes to the fence of `b` at a given time. */
function fencerOf(facts: Partial<typeof usual>, records = {}) {
  const { waitMs, hosts, voters, heardMs, quietMs, unanswered, ungranted } = { ...usual, ...facts }
  const promise = { hosts: Object.fromEntries([...hosts].map((name) => [name, ''])), waitMs }
  const { own, put } = logWith({ 'guards/b': promise, ...records }, voters)
  Object.assign(own, { heardAtMs: () => heardMs })
  const fencer = new Fencer('a')
  const writeAt = (nowMs: number) => {
    const until = (period: Period) => () => period && { fromMs: period[0], toMs: Math.min(period[1], nowMs) }
    return fencer.changes(own, until(unanswered), nowMs, { quietMs, silenceOf: until(ungranted) })[0]?.value
  }
  return { writeAt, put }
}

test.each<[string, Partial<typeof usual>, boolean]>([
  ['3 s without a challenge', { ungranted: [0, 3000] }, true],
  ['a later challenge', { ungranted: [1, 3000] }, false],
  ['a later message of the site log', { ungranted: [0, 3000], heardMs: 1 }, false],
  ['a guard that was quiet', { ungranted: [0, 3000], quietMs: 1 }, false],
  ['only silence to ARP', { unanswered: [0, 3000] }, false],
  ['only silence to ARP while switching', { ...byArp, unanswered: [0, 3000] }, false],
  ['both silences while switching', { ...byArp, unanswered: [0, 3000], ungranted: [0, 3000] }, true],
])('whether a fence begins with %s', (_, facts, begins) => {
  expect(fencerOf(facts).writeAt(3000) !== undefined).toBe(begins)
})

test.each([25_000, undefined])('a server whose guard has no peers yet fences nobody (published wait: %p)', (waitMs) => {
  const { own } = logWith({ 'guards/b': { hosts: { a: '' }, waitMs } })
  expect(new Fencer('a').changes(own, () => ({ fromMs: 0, toMs: 60_000 }), 60_000, undefined)).toEqual([])
})

const begun = { id: 'first', reporters: [], isComplete: false }
const ended = { leaseReporters: ['a'], leaseEnded: true }
const complete = { reporters: ['a'], isComplete: true }
const oneOfTwo = { ...ended, leaseEnded: false }
const [three, unheard] = [{ hosts: 'ac', voters: 'abc' }, { unheardBy: ['a', 'c'] }]
const always: Period = [0, Infinity]

test.each<[string, Partial<typeof usual>, object, object | undefined]>([
  ['less than 13 s', { ungranted: [0, 32_999] }, {}, undefined],
  ['13 s', { ungranted: [0, 33_000] }, {}, ended],
  ['less than the published wait', { ungranted: [0, 44_999] }, ended, undefined],
  ['the published wait', { ungranted: [0, 45_000] }, ended, complete],
  ['13 s, and a second report is needed', { ungranted: [0, 33_000], hosts: 'ac' }, { unheardBy: ['a'] }, oneOfTwo],
  ['3 s without a message of the site log', { ...three, ungranted: [0, 3000] }, {}, { unheardBy: ['a'] }],
  ['a recent message of the site log', { ...three, ungranted: [0, 3000], heardMs: 47_001 }, {}, undefined],
  ['10 s, after all have heard nothing for 3 s', { ...three, ungranted: [0, 30_000] }, unheard, oneOfTwo],
  ['less than these 10 s', { ...three, ungranted: [0, 29_999] }, unheard, undefined],
  ['these 10 s after a late grant', { ...three, ungranted: [17_001, 30_000] }, unheard, undefined],
  ['these 10 s without another host', { ...three, hosts: 'acd', ungranted: [0, 30_000] }, unheard, undefined],
  ['these 10 s without another voter', { ...three, voters: 'abd', ungranted: [0, 30_000] }, unheard, undefined],
  ['22 s, after all have heard nothing', { ...three, ungranted: [0, 42_000] }, { ...unheard, ...ended }, undefined],
  ['13 s that others have reported', { ungranted: [0, 33_000] }, { ...ended, leaseReporters: ['c'] }, undefined],
  ["13 s since the partner's last message", { ungranted: [0, 20_001], voters: 'a', heardMs: 7001 }, {}, ended],
  ['the same after a late vote', { ungranted: [0, 20_001], voters: 'a', heardMs: 7000 }, {}, undefined],
  ['the same without the only vote', { ungranted: [0, 20_001], heardMs: 7001 }, {}, undefined],
  ['both silences while switching', { ...byArp, unanswered: always, ungranted: always }, {}, complete],
  ['a late grant while switching', { ...byArp, unanswered: always, ungranted: [20_001, Infinity] }, {}, undefined],
  ['a stalled guard while switching', { ...byArp, unanswered: always, ungranted: [0, 43_999] }, {}, undefined],
])('a fence that was first seen at 20 s, and a proof of %s', (_, facts, fence, change) => {
  const { writeAt } = fencerOf(facts, { 'fences/b': { ...begun, ...fence } })
  writeAt(20_000)
  expect<unknown>(writeAt(50_000)).toEqual(change && { ...begun, ...fence, ...change })
})

test.each<[string, string, object, object, number]>([
  ['a small site', 'acde', { leaseReporters: ['c'], unheardBy: ['a'] }, {}, 0],
  ['the first report', 'acdef', {}, {}, 0],
  ['a report after that of c', 'fedca', { leaseReporters: ['c'] }, {}, 750],
  ['a report after that of e', 'acdef', { leaseReporters: ['c', 'e'] }, {}, 250],
  ['a report after those of e and c', 'acdef', { leaseReporters: ['e', 'c'] }, {}, 500],
  ['a report while d is fenced', 'acdef', { leaseReporters: ['c'] }, { 'fences/d': begun }, 500],
  ['the second stage', 'acdef', { ...ended, reporters: ['d'] }, {}, 500],
])('how long a server waits for its turn with %s', (_, hosts, fence, records, turnMs) => {
  const fences = { 'fences/b': { ...begun, ...fence } }
  const { writeAt, put } = fencerOf({ hosts, ungranted: always }, { ...fences, ...records })
  const waitFrom = (dueMs: number) => [0, 249, 250, 499, 500, 749, 750].find((ms) => writeAt(dueMs + ms))
  const dueMs = 'leaseEnded' in fence ? 25_000 : 13_000
  writeAt(0)
  expect(waitFrom(dueMs)).toBe(turnMs)
  // The turns start again when the record changes.
  put(fences)
  expect(waitFrom(dueMs + 1000)).toBe(turnMs)
})
