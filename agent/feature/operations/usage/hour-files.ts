/** The ledger on disk. Each hour of the day has a file, so that saving an hour rewrites nothing else. */
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writePrivateFile } from '../../../../mesh/identity/private-file.ts'
import type { Step } from './ledger.ts'

export const hourOf = (timeMs: number): number => Math.floor(timeMs / 3_600_000)

/** One more than the hours of a day, because the last 24 hours touch 25. */
const fileCount = 25

export async function saveHour(directory: string, steps: readonly Step[], hour: number): Promise<void> {
  const own = steps.filter(({ startMs }) => hourOf(startMs) === hour)
  if (own.length === 0) return
  await mkdir(directory, { recursive: true, mode: 0o700 })
  await writePrivateFile(join(directory, `${hour % fileCount}.json`), JSON.stringify(own))
}

export async function loadHours(directory: string): Promise<Step[]> {
  const files = Array.from({ length: fileCount }, async (_, index) => {
    try {
      const steps = JSON.parse(await readFile(join(directory, `${index}.json`), 'utf8')) as Step[]
      return steps.filter(({ seconds, sums }) => seconds > 0 && sums.every(([, values]) => values instanceof Object))
    } catch {
      // A missing or damaged file leaves a gap in the graphs.
      return []
    }
  })
  return (await Promise.all(files)).flat()
}
