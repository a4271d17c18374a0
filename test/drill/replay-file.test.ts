import { expect, test } from 'bun:test'
import type { Plan } from './plan.ts'
import { parsePlan } from './replay-file.ts'

const step = { name: 'drain', seed: 1, delaySeconds: 0, manner: 'once' } as const
const solitary = { ...step, name: 'predicted-cut', needs: 'binding', runsAlone: true } as const
const plan: Plan = { seed: 0, topology: 'two', features: ['helm'], rounds: [[step]] }

test('a plan may begin with a byte order mark', () => {
  expect(parsePlan(`\uFEFF${JSON.stringify(plan)}`, [step])).toEqual(plan)
})

test.each([
  [{ seed: undefined }, 'seed is missing'],
  [{ topology: 'four' }, 'one of one, two'],
  [{ features: ['postgresql'] }, 'features[0] is "postgresql"'],
  [{ topology: 'shop', features: ['autonomy'] }, 'features[0] is "autonomy"'],
  [{ topology: 'real-shop', features: ['postgres'] }, 'features[0] is "postgres"'],
  [{ rounds: [[solitary]] }, 'one of drain'],
  [{ topology: 'shop', rounds: [[step, solitary]] }, 'alone in its round'],
  [{ rounds: [step] }, 'must be a list'],
  [{ rounds: [[step, { ...step, name: 'dran' }]] }, 'rounds[0][1].name is "dran"'],
  [{ rounds: [[{ ...step, delaySeconds: '3s' }]] }, 'a whole number'],
  [{ rounds: [[{ ...step, manner: 'twice' }]] }, 'one of once'],
])('a plan with %j is refused', (change, message) => {
  expect(() => parsePlan(JSON.stringify({ ...plan, ...change }), [step, solitary])).toThrow(message)
})
