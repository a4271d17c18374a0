import { expect, test } from 'bun:test'
import { failingChecks, type Health, healthProblem } from './health.ts'

const without = (...names: string[]): Health => ({
  ready: !names.includes('network'),
  parts: [{ name: 'network', state: names.includes('network') ? 'failed' : 'ready', message: '' }],
  inactiveFeatures: names.map((name) => ({ name, state: 'failed', message: 'broken' })),
  failures: names.map(() => ({ check: 'feature-failed', message: 'broken', remedy: '' })),
  edge: { uplink: 'hub', hasQuorum: true },
})

test('an upgrade may leave a feature broken, but may not break another', () => {
  const tolerated = failingChecks(without('network'))
  expect(healthProblem(without('network'), tolerated)).toBeUndefined()
  expect(healthProblem(without('network', 'helm'), tolerated)).toBe('the feature helm is not running: broken')
})
