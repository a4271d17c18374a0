import { expect, test } from 'bun:test'
import { mutations } from './mutations.ts'
import { scenarios, simulate } from './simulation.ts'

const maxSeeds = 300

test.each(mutations)(
  'notices that $name',
  async ({ name, seed, violates }) => {
    const search = [seed, maxSeeds, '--step', scenarios.length, '--until', violates].map(String)
    const { stdout } = Bun.spawn([process.execPath, '--preload', './mutate.ts', 'run-seeds.ts', ...search], {
      cwd: import.meta.dir,
      env: { ...process.env, SKEIN_MUTATION: name },
    })
    const found = (await stdout.text()).split('\n').find((line) => line.startsWith('seed ') && line.includes(violates))
    console.log(found)
    expect(found).toBeDefined()
    // The same seed passes without the mutation.
    expect((await simulate(Number.parseInt(found!.slice(5), 10))).failure).toBeUndefined()
  },
  1_200_000,
)
