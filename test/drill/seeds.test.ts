// The steps import the lab.
import '../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { longGate } from '../../scripts/testing/release/gate.ts'
import { loadSteps } from './contracts.ts'
import { features, type Plan, planOf, situationsOf, topologies } from './plan.ts'

const steps = await loadSteps()
const runs = longGate
  .flatMap((part) => part.steps)
  .filter(({ files }) => files.includes('test/drill/drill.long.ts'))
  .map(({ environment = {} }) => ({
    seed: Number(environment.SKEIN_SEED),
    plan: environment.SKEIN_SITUATIONS
      ? situationsOf(Number(environment.SKEIN_SEED), environment.SKEIN_SITUATIONS as Plan['topology'], steps)
      : planOf(Number(environment.SKEIN_SEED), steps),
    rounds: environment.SKEIN_ROUNDS!.split(',').map(Number),
  }))

type Run = (typeof runs)[number]

const startsOnLastRelease = ({ plan }: Run) => plan.features.includes('last-release')

function missedSteps(chosen: Run[]): string[] {
  const played = chosen.flatMap(({ plan, rounds }) => rounds.flatMap((number) => plan.rounds[number - 1]!))
  // The long tests iscsi, mode-changes and protection/situations of test/storage cover the situations on real hosts.
  return steps
    .filter(({ isSituation, needs }) => !(isSituation && needs === 'real-hosts'))
    .map(({ name }) => name)
    .filter((name) => !played.some((step) => step.name === name))
}

/** The seeds take turns, and each adds its round with the most missing steps. */
function suggestRounds(): string {
  const chosen = runs.map((run) => ({ ...run, rounds: [1] }))
  for (const { plan, rounds } of steps.flatMap(() => chosen)) {
    const missed = missedSteps(chosen)
    const gains = plan.rounds.map((round) => round.filter(({ name }) => missed.includes(name)).length)
    if (Math.max(...gains) > 0) rounds.push(gains.indexOf(Math.max(...gains)) + 1)
  }
  return chosen.map(({ seed, rounds }) => `${seed}: [${rounds}]`).join(', ')
}

test("the release gate's seeds have every topology and feature", () => {
  const covered: string[] = runs.flatMap(({ plan }) => [plan.topology, ...plan.features])
  expect(Object.keys({ ...topologies, ...features }).filter((name) => !covered.includes(name))).toEqual([])
})

test("the release gate's rounds have every step", () => {
  expect(missedSteps(runs), `use the rounds ${suggestRounds()}`).toEqual([])
  // The first round is the upgrade to this build.
  for (const { rounds } of runs.filter(startsOnLastRelease)) expect(rounds[0]).toBe(1)
})
