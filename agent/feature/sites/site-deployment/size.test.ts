import { expect, test } from 'bun:test'
import { deploymentBudget } from './size.ts'

test('a namespace can run 100 ordinary applications in 250 sites', () => {
  // Two containers with probes, mounts and twenty variables each.
  const bytesPerSite = 7000
  const budget = deploymentBudget(250)
  const refusals = Array.from({ length: 200 }, () =>
    budget.charge({ metadata: { namespace: 'shop' } }, 250 * bytesPerSite),
  )
  expect(refusals.findIndex(Boolean)).toBe(100)
})
