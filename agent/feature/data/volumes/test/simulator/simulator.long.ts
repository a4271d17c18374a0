import { test } from 'bun:test'
import { simulateSeeds } from './simulation.ts'
import { simulateSite } from './site.ts'

for (const scenario of ['copied', 'mirrored', 'disasters'] as const) {
  test(
    `the scenario ${scenario} is safe and converges for 10,000 seeds`,
    () => console.log(simulateSeeds(scenario, 10_000)),
    3_600_000,
  )
}

test('a bound volume is safe and converges for 10,000 seeds', () => console.log(simulateSite(10_000)), 3_600_000)
