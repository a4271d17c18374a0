import { expect, test } from 'bun:test'

test(
  '10,000 seeds keep the invariants',
  async () => {
    const { exited } = Bun.spawn([process.execPath, 'run-seeds.ts', '0', '10000'], {
      cwd: import.meta.dir,
      stdout: 'inherit',
    })
    expect(await exited).toBe(0)
  },
  4 * 3_600_000,
)
