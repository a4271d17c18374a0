import { expect, test } from 'bun:test'

const seeds = Number(process.env.SEEDS ?? 1000)

test.each([
  ['every scene has its result', Math.ceil(seeds / 500), '{*/*,mirror-*}'],
  ['random faults keep the invariants', seeds, 'random'],
  [
    'they do so with ARP, during the switch to grants, with a stand-in for the witness, in large sites, and in the mirror process',
    Math.ceil(seeds / 50),
    'random-*',
  ],
])(
  '%s, with %d seeds',
  async (_, count, pattern) => {
    const { exited } = Bun.spawn([process.execPath, 'run-seeds.ts', pattern, '0', String(count)], {
      cwd: import.meta.dir,
      stdout: 'inherit',
    })
    expect(await exited).toBe(0)
  },
  4 * 3_600_000,
)
