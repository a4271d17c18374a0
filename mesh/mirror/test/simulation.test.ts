/** SKEIN_SEEDS=5000 runs more seeds, from SKEIN_SEED on. */
import { expect, test } from 'bun:test'
import { Simulation } from './simulation.ts'

const seeds = Number(process.env.SKEIN_SEEDS ?? 160)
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
  if (process.env.SKEIN_SEEDS) console.log(counts)
  // The runs must reach the states that matter.
  else expect(Object.values(counts).filter((count) => count >= 10)).toHaveLength(14)
}, 3_600_000)
