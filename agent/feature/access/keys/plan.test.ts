import { expect, test } from 'bun:test'
import type { Rotation } from '../../../../mesh/identity/keys/rotation-record.ts'
import { confirmationMs, minSpreadMs, type NodeFacts, nextStep, type RotationFacts, type Step } from './plan.ts'

const a: NodeFacts = { key: 'a', role: 'peer', joinedMs: 900, isGone: false, hasConfirmed: true, hasEnvelope: true }
const exposure = { sinceMs: 500, stolen: [], orderedOn: 'a' }
const base = {
  format: 1,
  number: 2,
  active: 1,
  acceptedFrom: 1,
  startedMs: 0,
  switchedMs: 0,
  retireAfterMs: 100,
} as const
const silent = { hasConfirmed: false }
const late = { phaseAgeMs: confirmationMs }
const unreachable: Step = { kind: 'quarantine', keys: ['b'], reason: 'unreachable' }

test.each<[Rotation['phase'], Partial<NodeFacts>, Partial<RotationFacts>, Step]>([
  ['isolate', {}, {}, { kind: 'create' }],
  ['isolate', {}, { participants: ['a', 'b', 'stolen'] }, { kind: 'wait' }],
  ['isolate', { joinedMs: 500 }, {}, { kind: 'quarantine', keys: ['b'], reason: 'joined' }],
  ['isolate', silent, {}, { kind: 'wait', forMs: confirmationMs }],
  ['isolate', silent, late, unreachable],
  ['isolate', { ...silent, role: 'edge' }, late, { kind: 'create' }],
  ['isolate', { ...silent, role: 'edge', isGone: true }, {}, unreachable],
  ['spread', {}, { sealedNumber: 1 }, { kind: 'create' }],
  ['spread', {}, {}, { kind: 'wait', forMs: minSpreadMs }],
  ['spread', { hasEnvelope: false }, late, { kind: 'reseal' }],
  ['spread', silent, { phaseAgeMs: minSpreadMs }, { kind: 'wait' }],
  ['spread', { ...silent, isGone: true }, { phaseAgeMs: minSpreadMs }, { kind: 'switch' }],
  ['spread', silent, late, { kind: 'switch' }],
  ['switched', {}, { nowMs: 40 }, { kind: 'wait', forMs: 60 }],
  ['switched', {}, { nowMs: 100 }, { kind: 'retire-if-unused' }],
  ['switched', {}, { nowMs: -1e9, phaseAgeMs: 100 }, { kind: 'retire-if-unused' }],
  ['complete', { role: 'edge', hasEnvelope: false }, {}, { kind: 'wait' }],
])('in the phase %s, with a second node %j and %j: %j', (phase, b, facts, step) => {
  const nodes = [a, { ...a, key: 'b', joinedMs: 0, ...b }]
  const usual = { nodes, participants: ['a'], sealedNumber: 2, phaseAgeMs: 0, nowMs: 0 }
  expect(nextStep({ ...usual, rotation: { ...base, phase, exposure }, ...facts })).toMatchObject(step)
})
