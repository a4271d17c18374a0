import { expect, test } from 'bun:test'
import type { ClusterHealth } from '../../../agent/feature/operations/cluster-health/shared/health.ts'
import { type Diagnosis, healthErrors, isAlertOf, listErrors } from './diagnosis.ts'

const dead: Diagnosis = { cause: /^node-silent: a is down/, states: { a: 'dead' } }
const down = { id: '1', code: 'node-silent', title: 'a is down' }
const other = { id: '2', code: 'other', title: 'text', text: 'text' }

function errorsOf(parts: object, state = 'dead', diagnosis = dead): string[] {
  const health = {
    sites: [{ nodes: [{ name: 'a', status: { state } }] }],
    incidents: [],
    risks: [],
    losses: [],
    ...parts,
  }
  return healthErrors(health as unknown as ClusterHealth, diagnosis, ({ code }) => code === 'lab')
}

test('health must list exactly one incident, with the right cause and state', () => {
  expect(errorsOf({ incidents: [down] })).toEqual([])
  expect(errorsOf({})).toEqual([`lacks ${dead.cause}`])
  expect(errorsOf({ incidents: [down, other] })).toEqual(['lists other: text'])
  expect(errorsOf({ incidents: [down, { ...down, id: '3' }] })).toHaveLength(1)
  expect(errorsOf({ incidents: [down] }, 'cut-off')).toEqual(['calls a cut-off instead of dead'])
})

test('a loss, a risk or a condition of the lab is not a second incident', () => {
  expect(errorsOf({ incidents: [down, other], losses: [other] })).toEqual([])
  expect(errorsOf({ incidents: [down, other], risks: [other] })).toEqual([])
  expect(errorsOf({ incidents: [down, { ...other, code: 'lab' }] })).toEqual([])
})

test('a risk must not be listed as broken', () => {
  const risk = { cause: /^other/, isRisk: true }
  expect(errorsOf({ risks: [other] }, 'up', risk)).toEqual([])
  expect(errorsOf({ incidents: [other] }, 'up', risk)).toHaveLength(2)
})

test('lists and alerts must agree with health', () => {
  const nodes = (state: 'up' | 'dead') => [{ name: 'a', status: { state, evidence: '' } }]
  expect(listErrors(nodes('dead'), nodes('dead'))).toEqual([])
  expect(listErrors(nodes('dead'), nodes('up'))).toHaveLength(1)
  expect(listErrors(nodes('dead'), undefined)).toHaveLength(1)
  expect(isAlertOf(dead, { ...down, nodes: [], text: 'a is down: check it' })).toBe(true)
  expect(isAlertOf(dead, { ...down, nodes: [], text: 'a is cut off: check it' })).toBe(false)
})
