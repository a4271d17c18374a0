import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { output } from '../lab/command.ts'

const program = join(import.meta.dir, '../../mesh/link/test/soak.ts')
const minutes = Number(process.env.MINUTES ?? 3)

test(
  `20 peers, ${minutes} minutes of churn: no message wrong, all linked in the end, memory flat`,
  async () => {
    const printed = await output([process.execPath, program, '20', `${minutes * 60}`], {
      timeoutMs: (minutes + 3) * 60_000,
    })
    console.log(printed)
    const { errors, missing, thirdsMb } = JSON.parse(printed)
    expect({ errors, missing }).toEqual({ errors: [], missing: 0 })
    expect(thirdsMb[2]).toBeLessThanOrEqual(thirdsMb[1] * 1.05)
  },
  (minutes + 4) * 60_000,
)
