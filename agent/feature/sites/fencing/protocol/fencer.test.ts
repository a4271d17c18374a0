import { expect, test } from 'bun:test'
import { logWith } from '../test/log-with.ts'
import type { GrantEvidence } from './contract.ts'
import { Fencer } from './fencer.ts'

const guard = (hosts: string) => ({ 'guards/b': { hosts: Object.fromEntries([...hosts].map((name) => [name, ''])) } })
const begun = { id: 'first', reporters: [], isComplete: false }
const silent =
  (fromMs = 0, toMs = 1e6) =>
  () => ({ fromMs, toMs })
const neverGranted: GrantEvidence = { silenceOf: silent() }

test('a fence begins only for a silent server that has promised to freeze, and is not the only voter', () => {
  const changes = (hosts: string, voters: string, isSilent = true) =>
    new Fencer('a').changes(logWith(guard(hosts), voters).own, isSilent ? silent() : () => undefined, 0, neverGranted)
  expect(changes('a', 'ba')).toEqual([{ key: 'fences/b', version: 0, value: { ...begun, id: expect.any(String) } }])
  expect([changes('c', 'ab'), changes('a', 'b'), changes('a', 'ab', false)]).toEqual([[], [], []])
})

const usual = { hosts: 'a', voters: 'ab', fork: 0, fence: {} as object | null, fromMs: 0, toMs: 1e6, nowMs: 40_000 }
const [complete, reported] = [true, false].map((isComplete) => ({ reporters: ['a'], isComplete }))

test.each<[string, Partial<typeof usual>, object | undefined]>([
  ['the wait is over', { toMs: 34_000 }, complete],
  ['the wait is not over', { nowMs: 39_999 }, undefined],
  ['the probes have stalled', { toMs: 33_999 }, undefined],
  ['the server was heard meanwhile', { fromMs: 10_001 }, undefined],
  ['it is another fence by now', { fence: { id: 'second' } }, undefined],
  ['it is complete', { fence: { isComplete: true } }, undefined],
  ['a second report is needed', { hosts: 'ac' }, reported],
  ['this server has reported', { hosts: 'ac', fence: reported }, undefined],
  ['another server has reported', { hosts: 'ac', fence: { reporters: ['c'] } }, { isComplete: true }],
  ['this server has taken over', { hosts: 'ac', voters: 'a', fork: 1 }, complete],
  ['this server votes alone without a takeover', { hosts: 'ac', voters: 'a' }, reported],
  ['others vote again after a takeover', { hosts: 'ac', fork: 1 }, reported],
  ['it was just lifted', { fence: null, fromMs: 10_000, nowMs: 39_999 }, undefined],
  ['it was lifted long ago', { fence: null }, { reporters: [] }],
  ['it was lifted before this silence', { fence: null, fromMs: 10_001, nowMs: 20_000 }, { reporters: [] }],
])('a fence that was first seen at 10 s: %s', (_, facts, value) => {
  const { hosts, voters, fork, fence, fromMs, toMs, nowMs } = { ...usual, ...facts }
  const { own, put } = logWith({ ...guard(hosts), 'fences/b': begun }, voters, fork)
  const fencer = new Fencer('a')
  expect(fencer.changes(own, silent(), 10_000, neverGranted)).toEqual([])
  put({ 'fences/b': fence && { ...begun, ...fence } })
  expect(fencer.changes(own, silent(fromMs, toMs), nowMs, neverGranted)).toMatchObject(
    value ? [{ version: fence ? 101 : 0, value }] : [],
  )
})
