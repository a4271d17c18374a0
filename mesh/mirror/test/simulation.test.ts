import { expect, test } from 'bun:test'
import { Simulation } from './simulation.ts'

const seeds = Number(process.env.SKEIN_SEEDS ?? 120)
const first = Number(process.env.SKEIN_SEED ?? 1)

test('no fault loses a flushed write, and the mirror recovers when the faults end', () => {
  const counts: Record<string, number> = {}
  for (let seed = first; seed < first + seeds; seed++) {
    try {
      new Simulation(seed, counts).run()
    } catch (cause) {
      throw new Error(`seed ${seed}: ${cause}`, { cause })
    }
  }
  console.log(counts)
  expect(counts.flushes).toBeGreaterThan(seeds)
}, 600_000)
