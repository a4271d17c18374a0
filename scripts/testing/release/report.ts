/** What the gate and the rotation print about their steps. */

import { tableText } from '../../../agent/framework/command/table-text.ts'
import releases from '../../releases.json'
import type { GatePart } from './gate.ts'
import { rotationMinutes, rotationWidth } from './rotation.ts'
import { dueSteps, type RunContext } from './run.ts'
import { expectedMinutes, type Step } from './steps.ts'

const lastRelease = releases.at(-1)!

/** Whether a step's last pass counts for a release, and the state of a pass that does not. */
export interface PassRule {
  counts(step: string, context: RunContext): boolean
  otherwise: string
}

export const gateRule: PassRule = {
  counts: (step, { results, keys }) => results.validPass(step, keys.get(step)!) !== undefined,
  otherwise: 'changed',
}

export const rotationRule: PassRule = {
  counts: (step, { results }) => results.hasPassedSince(step, lastRelease.date),
  otherwise: `before ${lastRelease.version}`,
}

function stateOf({ name }: Step, rule: PassRule, context: RunContext): string {
  const { results } = context
  if (rule.counts(name, context)) return 'passed'
  if (results.last(name, 'failed')) return 'FAILED'
  if (results.last(name, 'skipped')) return 'skipped'
  return results.last(name, 'passed') ? rule.otherwise : 'no pass'
}

export function stepTable(
  steps: readonly Step[],
  rule: PassRule,
  context: RunContext,
  nowMs: number = Date.now(),
): string {
  const exceptions: string[] = []
  const rows = steps.map((step) => {
    const pass = context.results.last(step.name, 'passed')
    if (!pass) return [step.name, stateOf(step, rule, context), '-', '-', '-']
    if (pass.exception) exceptions.push(`Exception in ${step.name}: ${pass.exception}`)
    const days = Math.floor((nowMs - Date.parse(pass.date)) / 86_400_000)
    return [step.name, stateOf(step, rule, context), pass.date.slice(0, 10), `${days}d`, (pass.seconds / 60).toFixed(1)]
  })
  return [tableText(['STEP', 'STATE', 'LAST PASS', 'AGE', 'MINUTES'], rows), ...exceptions].join('\n')
}

/** `spent` has the minutes of this run. The recorded minutes are calculated from the last passes, which may be of several runs. */
export function partTable(parts: readonly GatePart[], context: RunContext, spent: ReadonlyMap<string, number>): string {
  const row = (name: string, some: readonly GatePart[]): string[] => {
    const steps = some.flatMap((part) => part.steps)
    const sum = (minutesOf: (part: GatePart) => number) => some.reduce((total, part) => total + minutesOf(part), 0)
    return [
      name,
      `${steps.length - dueSteps(steps, context).length}/${steps.length}`,
      sum((part) => spent.get(part.name) ?? 0).toFixed(1),
      sum((part) => expectedMinutes(part.steps, part.width, context.results)).toFixed(1),
      sum((part) => part.allowedMinutes).toFixed(0),
    ]
  }
  const rows = [...parts.map((part) => row(part.name, [part])), row('total', parts)]
  return tableText(['PART', 'PASSED', 'MINUTES NOW', 'RECORDED', 'ALLOWED'], rows)
}

export function rotationSummary(steps: readonly Step[], context: RunContext): string {
  const passed = steps.filter(({ name }) => rotationRule.counts(name, context)).length
  const hours = (width: number) => (expectedMinutes(steps, width, context.results) / 60).toFixed(1)
  return `${passed} of ${steps.length} steps have passed since ${lastRelease.version}. The passes add up to ${hours(1)} hours, or ${hours(rotationWidth)} side by side.`
}

/** Why there can be no release. */
export function blockers(gate: readonly Step[], rotation: readonly Step[], context: RunContext): string[] {
  const found = dueSteps(gate, context).map(({ name }) => `${name} has no valid pass: scripts/test --release ${name}`)
  for (const { name } of rotation.filter(({ name }) => !rotationRule.counts(name, context))) {
    const failedOn = context.results.last(name, 'failed')?.date.slice(0, 10)
    const reason = failedOn ? `failed on ${failedOn}` : `has not passed since ${lastRelease.version}`
    found.push(`${name} ${reason}, which blocks a release: scripts/test --rotation ${name}`)
  }
  const minutes = Math.ceil(expectedMinutes(rotation, rotationWidth, context.results))
  if (minutes > rotationMinutes)
    found.push(
      `the rotation takes ${minutes} of ${rotationMinutes} allowed minutes, which blocks a release: shorten or merge its tests`,
    )
  return found
}
