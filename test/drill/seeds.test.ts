// The steps import the lab.
import '../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { type Budget, budgets } from '../../scripts/testing/release/budgets.ts'
import { loadSteps } from './contracts.ts'
import { features, firstBoundSeed, planOf, releaseRounds, topologies } from './plan.ts'

const steps = await loadSteps()
const everything = [...Object.keys(topologies), ...Object.keys(features), ...steps.map(({ name }) => name)]

function coverageOf(seed: number) {
  const { topology, features, rounds } = planOf(seed, steps)
  const names = rounds.slice(0, releaseRounds).flatMap((round) => round.map(({ name }) => name))
  return { seed, topology, covered: [topology, ...features, ...names] }
}

type Coverage = ReturnType<typeof coverageOf>

const missedBy = (runs: Coverage[]) => everything.filter((name) => !runs.some(({ covered }) => covered.includes(name)))

/** Replaces a seed whenever another one of its topology misses less. */
function improve(runs: Coverage[]): Coverage[] {
  for (let seed = 0; seed < firstBoundSeed && missedBy(runs).length > 0; seed++) {
    for (const candidate of [seed, firstBoundSeed + seed].map(coverageOf)) {
      const changed = runs.map((run) => (run.topology === candidate.topology ? candidate : run))
      if (missedBy(changed).length < missedBy(runs).length) runs = changed
    }
  }
  return runs
}

test("the release's seeds reach every topology, feature and step in their first six rounds", () => {
  const runs = (budgets['test/drill/drill'] as Budget[]).map(({ variant }) => coverageOf(Number(variant)))
  expect(missedBy(runs), `use the seeds ${improve(runs).map(({ seed }) => seed)}`).toEqual([])
}, 120_000)
