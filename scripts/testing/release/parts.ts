/** Divides the long tests into the parts of `scripts/test --release`. */

import { longParts } from '../parts.ts'
import { type Budget, budgets, defaultMinutes, kubernetesBuild, leftOut } from './budgets.ts'

export const partMinutes = 45

/** One run of one long test. */
export interface Step extends Budget {
  name: string
  file: string
}

export interface ReleasePart {
  name: string
  steps: Step[]
}

export const minutesOf = (steps: readonly Step[]): number => steps.reduce((sum, { minutes }) => sum + minutes, 0)

function stepsOf(name: string, file: string): Step[] {
  const budget = budgets[name] ?? defaultMinutes
  const runs = typeof budget === 'number' ? [{ minutes: budget }] : budget
  return runs.map((run: Budget) => ({ ...run, file, name: run.variant ? `${name}:${run.variant}` : name }))
}

function areaOf({ name }: Step): string {
  if (name === kubernetesBuild) return 'kubernetes-build'
  if (/upgrade|storage-format|mixed-releases/.test(name)) return 'upgrade'
  const [top = '', folder = ''] = name.split('/')
  return top === 'test' ? folder : top
}

/** Each step goes into the first part of its area that has room. */
function pack(area: string, steps: readonly Step[]): ReleasePart[] {
  const parts: Step[][] = []
  for (const step of steps) {
    const withRoom = parts.find((part) => minutesOf(part) + step.minutes <= partMinutes)
    if (withRoom) withRoom.push(step)
    else parts.push([step])
  }
  return parts.map((part, index) => ({ name: parts.length > 1 ? `${area}-${index + 1}` : area, steps: part }))
}

/** The parts with these names or areas, or all of them. Throws on a name that matches none. */
export function releaseParts(names: readonly string[] = []): ReleasePart[] {
  const steps = longParts('')
    .filter(({ name }) => leftOut[name] === undefined)
    .flatMap(({ name, files }) => stepsOf(name, files[0]!))
  const areas = new Map<string, Step[]>([['kubernetes-build', []], ['upgrade', []], ...Map.groupBy(steps, areaOf)])
  const parts = [...areas].flatMap(([area, ofArea]) => pack(area, ofArea))
  const matches = (part: ReleasePart, name: string) => [part.name, part.name.replace(/-\d+$/, '')].includes(name)
  const unknown = names.find((name) => !parts.some((part) => matches(part, name)))
  if (unknown !== undefined) throw new Error(`there is no part ${unknown}: scripts/test --release --list shows them`)
  return parts.filter((part) => names.length === 0 || names.some((name) => matches(part, name)))
}
