// Rotation: default
import { test } from 'bun:test'
import { simulateSeeds } from './simulation.ts'
import { simulateSite } from './site.ts'

const seeds = Number(process.env.SEEDS ?? 10_000)

for (const scenario of ['copied', 'mirrored', 'forced', 'waived', 'disasters'] as const) {
  test(
    `the scenario ${scenario} is safe and converges for ${seeds} seeds`,
    () => console.log(simulateSeeds(scenario, seeds)),
    3_600_000,
  )
}

test(`a bound volume is safe and converges for ${seeds} seeds`, () => console.log(simulateSite(seeds)), 3_600_000)
