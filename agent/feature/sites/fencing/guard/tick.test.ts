import { expect, test } from 'bun:test'
import type { Order } from '../protocol/confirmation.ts'
import { expiredLease } from '../protocol/lease.ts'
import type { GuardedPod } from '../protocol/records.ts'
import { pod } from '../test/log-with.ts'
import { type GuardState, mayShareVote, type Tick, type TickFacts, tick } from './tick.ts'

const external: GuardedPod = { ...pod, hasExternalVolumes: true }
const peers = { self: 'a', others: {} }
const quiet: Partial<Order> = { peers: { ...peers, mayBeQuiet: true } }
const byArp = { usesGrants: undefined }
const withExternal = { pods: [pod, external] }
const leaving = { isLeaving: true }
const usual: Order = { pods: [pod], confirmedMs: 0, hosts: { b: '192.168.7.3' }, usesGrants: true }

test.each<[string, number, Partial<Order>, Partial<TickFacts>, Partial<Tick>]>([
  [
    'a new lease',
    0,
    {},
    {},
    { resetWithinMs: 18_000, challenges: true, isQuiet: false, reset: undefined, exits: false },
  ],
  ['the end of a lease', 9999, {}, {}, { resetWithinMs: 10_000, challenges: true, probes: false }],
  ['an expired lease', 10_000, {}, {}, { resetWithinMs: 22_000, challenges: false }],
  ['a grant', 9000, {}, { grants: { b: 8000 } }, { resetWithinMs: 18_000 }],
  ['a lease from ARP', 10_000, byArp, {}, { resetWithinMs: 16_000, probes: true }],
  ['a recent confirmation', 3999, { ...quiet, confirmedMs: 1000 }, {}, { isQuiet: true }],
  ['an overdue confirmation', 3000, { ...quiet, idleMs: 3000 }, {}, { isQuiet: false }],
  ['an idle agent', 3000, { ...quiet, pods: [], idleMs: 3000 }, {}, { isQuiet: true, exits: false }],
  ['no pods and no peers', 0, { pods: [] }, {}, { resetWithinMs: undefined, exits: true }],
  ['SIGTERM', 0, { peers }, leaving, { resetWithinMs: undefined, exits: true }],
  ['external volumes', 69_999, withExternal, {}, { reset: 'promised', resetWithinMs: 22_000 }],
  ['external volumes and a long isolation', 70_000, withExternal, {}, { reset: 'due' }],
  ['external volumes and ARP', 70_000, { ...withExternal, ...byArp }, {}, { reset: undefined }],
  ['external volumes and SIGTERM', 0, withExternal, leaving, { resetWithinMs: 60_000 }],
  ['the same after the lease', 10_000, withExternal, leaving, { resetWithinMs: 10_000 }],
  ['the same with an exemption', 0, withExternal, { ...leaving, isExempt: true }, { resetWithinMs: undefined }],
])('a tick with %s', (_, atMs, order, facts, expected) => {
  const all = { atMs, nowMs: atMs, order: { ...usual, ...order }, isExempt: false, isLeaving: false, replies: [] }
  const next = tick({ lease: expiredLease, frozen: [] }, { ...all, ...facts })
  expect(next).toEqual({ ...next, ...expected })
})

test.each<[Partial<Order>, number]>([
  [{ peers }, 5000],
  [{ pods: [] }, 5000],
  [{ pods: [], peers }, 0],
])('with the order %j, the guard promises to stay armed until %d ms', (order, armedUntilMs) => {
  const facts = { atMs: 0, nowMs: 0, order: { ...usual, ...order }, isExempt: false, isLeaving: false, replies: [] }
  expect(tick({ lease: expiredLease, frozen: [] }, facts).state.armedUntilMs).toBe(armedUntilMs)
})

test.each<[string, Order | undefined, Partial<GuardState>, boolean]>([
  ['there is no order', undefined, {}, true],
  ['the guard stays armed', usual, { armedUntilMs: 1001 }, true],
  ['its promise has expired', usual, { armedUntilMs: 1000 }, false],
  ['it has frozen a pod', usual, { armedUntilMs: 1001, frozen: ['db'] }, false],
])('whether the vote may be shared when %s', (_, order, state, expected) => {
  expect(mayShareVote(order, { lease: expiredLease, frozen: [], ...state }, 1000)).toBe(expected)
})
