import { expect, test } from 'bun:test'
import { scenes } from './histories.ts'
import { mutations } from './mutations.ts'
import { simulate } from './simulation.ts'

test.each(mutations)(
  'notices that $name',
  async ({ name, scene, violates }) => {
    const search = ['run-seeds.ts', scene, '0', '10', '--until', violates]
    const { stdout } = Bun.spawn([process.execPath, '--preload', '../simulator/mutate.ts', ...search], {
      cwd: import.meta.dir,
      env: { ...process.env, SKEIN_MUTATION: name },
    })
    const found = (await stdout.text()).split('\n').find((line) => line.includes(`: ${violates}`))
    console.log(found)
    expect(found).toBeDefined()
    // The same seed passes without the mutation. chain.long.ts shows that for seed 0.
    const seed = Number.parseInt(found!.slice(scene.length), 10)
    if (seed > 0) expect((await simulate(seed, scenes.get(scene)!)).failure).toBeUndefined()
  },
  600_000,
)
