/** The unit that the release gate and the rotation run and record. */

import type { Results } from './results.ts'

export interface Step {
  name: string
  /** One long test, or some files of `scripts/test --all`. */
  files: string[]
  environment?: Record<string, string>
}

/** `path` is that of the file, without `.long.ts`. The variant tells the runs of one file apart. */
export function longStep(path: string, variant?: string, environment?: Record<string, string>): Step {
  return { name: variant ? `${path}:${variant}` : path, files: [`${path}.long.ts`], environment }
}

export const isLong = ({ files }: Step): boolean => files.some((file) => file.endsWith('.long.ts'))

/** A name selects a step, all variants of a file, or all files in a folder. */
export const isNamed = (step: Step, name: string): boolean =>
  step.name === name || step.name.startsWith(`${name}:`) || step.name.startsWith(`${name}/`)

/** The duration of the step's last pass, or zero if it has never passed. */
export const recordedMinutes = ({ name }: Step, results: Results): number =>
  (results.last(name, 'passed')?.seconds ?? 0) / 60

export const longestFirst = (steps: readonly Step[], results: Results): Step[] =>
  steps.toSorted((a, b) => recordedMinutes(b, results) - recordedMinutes(a, results))

/** The duration of a queue that runs `width` steps at a time. */
export function expectedMinutes(steps: readonly Step[], width: number, results: Results): number {
  const ends: number[] = Array(width).fill(0)
  for (const step of longestFirst(steps, results))
    ends[ends.indexOf(Math.min(...ends))]! += recordedMinutes(step, results)
  return Math.max(...ends)
}
