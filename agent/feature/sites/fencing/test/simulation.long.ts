import { test } from 'bun:test'
import { ToySite } from '../../../../../mesh/site-log/test/toy-site.ts'
import { ModelSite } from './model-site.ts'
import { simulate } from './simulation.ts'

const { SEED, SEEDS } = process.env

test.each([
  ['a model of the site log', ModelSite, 10_000],
  ['real site logs', ToySite, 300],
] as const)(
  'a replaced pod never writes, with many seeds and %s',
  async (_, Logs, seeds) => {
    for (let seed = Number(SEED ?? 1); seed <= Number(SEED ?? SEEDS ?? seeds); seed++)
      await simulate(seed, undefined, Logs)
  },
  7_200_000,
)
