import { readdirSync, writeFileSync } from 'node:fs'
import { Invariants } from './invariants.ts'
import { type Outcome, simulate } from './simulation.ts'
import type { Timing } from './timing.ts'

const seedsDirectory = Bun.fileURLToPath(new URL('seeds/', import.meta.url))

/** Seeds that failed once: they are run again for ever. */
export function keptSeeds(): number[] {
  return readdirSync(seedsDirectory)
    .filter((name) => name.endsWith('.txt'))
    .map((name) => Number.parseInt(name, 10))
}

/** `SEED` runs that one, `SEEDS` that many, counted from `FIRST_SEED` (`first`). */
export function seedsToRun(defaultCount: number, first = 1): number[] {
  const { SEED, SEEDS, FIRST_SEED } = process.env
  if (SEED !== undefined) return [Number(SEED)]
  return Array.from({ length: Number(SEEDS ?? defaultCount) }, (_, offset) => Number(FIRST_SEED ?? first) + offset)
}

/** Runs the seeds; a failing one is printed and kept as a file that says why. */
export function runSeeds(
  seeds: readonly number[],
  timing: Timing,
): { failures: Outcome[]; seen: Outcome['seen']; undecided: number } {
  const failures: Outcome[] = []
  const seen = { ...new Invariants().seen, answered: 0 }
  let undecided = 0
  for (const seed of seeds) {
    const outcome = simulate(seed, undefined, timing)
    for (const what of Object.keys(seen) as (keyof typeof seen)[]) seen[what] += outcome.seen[what]
    if (outcome.isUndecided) undecided++
    if (outcome.failure === undefined) continue
    failures.push(outcome)
    console.error(
      `seed ${seed}, ${timing} timing: ${outcome.failure}\nagain: SEED=${seed} bun test mesh/raft/test/simulator`,
    )
    writeFileSync(`${seedsDirectory}${seed}.txt`, `${outcome.stack}\n`)
  }
  return { failures, seen, undecided }
}
