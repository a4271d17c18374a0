import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { output } from '../lab/command.ts'

const program = join(import.meta.dir, '../../mesh/link/test/soak.ts')

test('20 peers, 30 minutes of churn: no message wrong, all linked in the end, memory flat', async () => {
  const printed = await output([process.execPath, program, '20', '1800'], { timeoutMs: 2_000_000 })
  console.log(printed)
  const { errors, missing, thirdsMb } = JSON.parse(printed)
  expect({ errors, missing }).toEqual({ errors: [], missing: 0 })
  expect(thirdsMb[2]).toBeLessThanOrEqual(thirdsMb[1] * 1.05)
}, 2_100_000)
