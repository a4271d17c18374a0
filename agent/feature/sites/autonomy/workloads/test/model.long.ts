import { expect, test } from 'bun:test'
import { firstViolation } from './model.ts'
import { mutations } from './mutations.ts'

const seeds = Number(process.env.SEEDS ?? 10_000)

test(`the invariants hold for ${seeds} seeds`, () => {
  expect(firstViolation(0, seeds)).toBeUndefined()
}, 1_200_000)

test.each(mutations)(
  'notices that $name',
  async ({ name, violates }) => {
    const command = [
      process.execPath,
      '--preload',
      '../../test/simulator/mutate.ts',
      'model.ts',
      '0',
      `${seeds}`,
      violates,
    ]
    const { stdout } = Bun.spawn(command, { cwd: import.meta.dir, env: { ...process.env, SKEIN_MUTATION: name } })
    expect(await stdout.text()).toContain(violates)
  },
  1_200_000,
)
