// Rotation: default
import { expect, test } from 'bun:test'

const count = process.env.SEEDS ?? '1000'

test(
  `${count} seeds keep the invariants`,
  async () => {
    const { exited } = Bun.spawn([process.execPath, 'run-seeds.ts', '0', count], {
      cwd: import.meta.dir,
      stdout: 'inherit',
    })
    expect(await exited).toBe(0)
  },
  4 * 3_600_000,
)
