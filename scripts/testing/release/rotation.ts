/** The long tests outside the release gate, and the order in which they take turns. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { longParts, root } from '../parts.ts'
import { longGate } from './gate.ts'
import type { Results } from './results.ts'
import { longStep, recordedMinutes, type Step } from './steps.ts'

/** Most tests mainly wait, so two cores have room for two of them. */
export const rotationWidth = 2
/** The limit for the duration of the whole rotation, as calculated from the recorded passes. */
export const rotationMinutes = 12 * 60

/**
 * A line `// Rotation: a b` gives a file one step for each of these values of SKEIN_GROUP, and `default` stands for a run
 * without it. A file of the gate is included only if it has that line.
 */
export function rotationSteps(): Step[] {
  const inGate = new Set(longGate.flatMap(({ steps }) => steps.flatMap(({ files }) => files)))
  return longParts('').flatMap(({ name, files: [file] }) => {
    const line = /^\/\/ Rotation: (.+)/m.exec(readFileSync(join(root, file!), 'utf8'))
    const groups = line?.[1]?.split(' ') ?? (inGate.has(file!) ? [] : ['default'])
    return groups.map((group) => (group === 'default' ? longStep(name) : longStep(name, group, { SKEIN_GROUP: group })))
  })
}

/** When a step is killed. The margin is for a slower machine, and for programs that a test builds if they are not cached. */
export function allowedMinutes(step: Step, results: Results): number {
  return results.last(step.name, 'passed') ? 30 + 2 * recordedMinutes(step, results) : 120
}

/** Steps without a pass are first. A skip counts as a turn, or a test that this machine cannot run would always be first. */
export function oldestFirst(steps: readonly Step[], results: Results): Step[] {
  const turnOf = ({ name }: Step) => (results.last(name, 'skipped') ?? results.last(name, 'passed'))?.date ?? ''
  return steps.toSorted((a, b) => turnOf(a).localeCompare(turnOf(b)))
}

/** Yields the next step whenever one has ended. It passes over steps that are not expected to end in time. */
export function* turns(
  steps: readonly Step[],
  results: Results,
  remainingMinutes: () => number,
): Generator<Step, void> {
  for (const step of oldestFirst(steps, results)) {
    if (recordedMinutes(step, results) <= remainingMinutes()) yield step
  }
}
