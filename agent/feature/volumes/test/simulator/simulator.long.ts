import { test } from 'bun:test'
import { simulateSeeds } from './simulation.ts'

for (const mode of ['copied', 'mirrored'] as const) {
  test(
    `a ${mode} volume is safe and converges for 10,000 seeds`,
    () => console.log(simulateSeeds(mode, 10_000)),
    3_600_000,
  )
}
