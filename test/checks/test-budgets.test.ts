import { expect, test } from 'bun:test'
import { readCosts } from '../../scripts/testing/costs.ts'
import { planRun } from '../../scripts/testing/plan.ts'
import { estimateSeconds } from '../../scripts/testing/schedule.ts'
import { budgets, namedFiles } from '../../scripts/testing/tiers.ts'
import { sourceFiles } from './source-files.ts'

const costs = readCosts()
const cores = 2

test('the files that the tiers name exist', () => {
  expect([...new Set(namedFiles).difference(new Set(sourceFiles()))]).toEqual([])
})

test.each([
  ['default', []],
  ['all', ['--all']],
] as const)('the recorded costs fit the budget of the tier "%s"', (tier, args) => {
  const { queue } = planRun([...args], { hasRoot: true, cores })
  const { minutes, setupMinutes } = budgets[tier]
  expect(setupMinutes + estimateSeconds(queue, costs, cores) / 60).toBeLessThanOrEqual(minutes)
})
