/** Runs steps through the test queue, and records how they ended. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Outcome, sumOutcomes } from '../job.ts'
import { LeftoverWatch } from '../leftovers.ts'
import type { Part } from '../parts.ts'
import { planRun } from '../plan.ts'
import { runQueue } from '../queue.ts'
import type { Job, Queue } from '../schedule.ts'
import { environmentOf } from './environment.ts'
import type { GatePart } from './gate.ts'
import type { Result, Results } from './results.ts'
import { isLong, longestFirst, type Step } from './steps.ts'

export interface RunContext {
  results: Results
  /** The keys at the time of the build, by the step's name. */
  keys: ReadonlyMap<string, string>
  /** The key at this moment. */
  keyOf(step: Step): string
  /** Gets a log for each long test. */
  directory: string
}

export const failure = (text: string): Outcome => ({ passed: 0, failed: 1, skipped: 0, failures: [text], skips: [] })

/** The limit is read when a job starts. A limit of zero would mean that there is none. */
const withDeadline = (part: Part, endMs: number): Part => ({
  ...part,
  get limitMinutes() {
    return Math.min(part.limitMinutes, Math.max(1, endMs - performance.now()) / 60_000)
  },
})

function queueOfStep(step: Step, endMs: number, directory: string): Queue {
  const { name, files } = step
  const environment = environmentOf(step)
  if (!isLong(step)) {
    console.log(`${name}: ${files.length} files`)
    const { jobs, width } = planRun(files).queue
    return { jobs: jobs.map((job) => ({ ...job, environment, part: withDeadline(job.part, endMs) })), width }
  }
  const logFile = join(directory, `${name.replaceAll(/[/:]/g, '_')}.log`)
  console.log(`${name}: log in ${logFile}`)
  const part = withDeadline({ name, files, limitMinutes: Infinity }, endMs)
  return { jobs: [{ part, files, keepsRoot: true, environment, logFile }], width: 1 }
}

function exceptionOf({ logFile }: Job): string | undefined {
  return logFile && /^Exception: (.+)/m.exec(readFileSync(logFile, 'utf8'))?.[1]
}

/** `scripts/test --all` may skip what the machine lacks, but a long test passes only as a whole. */
function verdictOf(step: Step, { failed, skipped }: Outcome): Result['verdict'] {
  if (failed > 0) return 'failed'
  return skipped > 0 && isLong(step) ? 'skipped' : 'passed'
}

function record(
  { name }: Step,
  result: Pick<Result, 'verdict'> & Partial<Result>,
  { results, keys }: RunContext,
): void {
  results.record({ step: name, date: new Date().toISOString(), key: keys.get(name)!, seconds: 0, ...result })
}

async function runStep(step: Step, endMs: number, isAlone: boolean, context: RunContext): Promise<Outcome> {
  const queue = queueOfStep(step, endMs, context.directory)
  const startedMs = performance.now()
  const { outcomes, leftovers } = await runQueue(queue, context.directory)
  const seconds = Math.round((performance.now() - startedMs) / 1000)
  // Anything else may belong to a step that is still running.
  const left = leftovers.failures.filter((text) => isAlone || text.endsWith(`, of ${step.name}`))
  let outcome = sumOutcomes([...outcomes.values(), ...left.map(failure)])
  if (outcome.passed + outcome.failed + outcome.skipped === 0) outcome = failure(`${step.name} has no tests`)
  const verdict = verdictOf(step, outcome)
  if (verdict === 'passed' && context.keyOf(step) !== context.keys.get(step.name))
    return failure(`the pass of ${step.name} does not count, because its files changed during the run`)
  record(step, { verdict, ...(verdict === 'passed' && { seconds, exception: exceptionOf(queue.jobs[0]!) }) }, context)
  return outcome
}

/** Takes the next step whenever one of `width` places is free, and records each step as soon as it ends. */
export async function runSideBySide(
  steps: Iterator<Step, void>,
  width: number,
  endMsOf: (step: Step) => number,
  context: RunContext,
): Promise<Outcome> {
  const watch = width === 1 ? undefined : new LeftoverWatch()
  const outcomes = new Map<Step, Outcome>()
  const errors: unknown[] = []
  const work = async (): Promise<void> => {
    while (errors.length === 0) {
      const { value: step } = steps.next()
      if (!step) return
      outcomes.set(step, await runStep(step, endMsOf(step), width === 1, context))
    }
  }
  await Promise.all(Array.from({ length: width }, () => work().catch((error) => errors.push(error))))
  const left = watch?.finish().own ?? []
  if (errors.length > 0) throw errors.at(-1)
  const total = sumOutcomes([...outcomes.values()])
  // Without a failed step to blame for the leftovers, no pass counts.
  if (left.length > 0 && total.failed === 0)
    for (const step of outcomes.keys()) record(step, { verdict: 'failed' }, context)
  return sumOutcomes([total, ...left.map((text) => failure(`left behind: ${text.split(', which')[0]}`))])
}

export const dueSteps = (steps: readonly Step[], { results, keys }: RunContext): Step[] =>
  steps.filter(({ name }) => !results.validPass(name, keys.get(name)!))

/** Runs the steps that have no valid pass. When the allowance is used up, it kills the running steps and starts no others. */
export async function runPart({ steps, width, allowedMinutes }: GatePart, context: RunContext): Promise<Outcome> {
  const endMs = performance.now() + allowedMinutes * 60_000
  const due = dueSteps(steps, context)
  const waiting = width === 1 ? due : longestFirst(due, context.results)
  function* inTime(): Generator<Step, void> {
    while (waiting.length > 0 && performance.now() < endMs) yield waiting.shift()!
  }
  const outcome = await runSideBySide(inTime(), Math.min(width, waiting.length || 1), () => endMs, context)
  if (performance.now() < endMs || (waiting.length === 0 && outcome.failed === 0)) return outcome
  const reason = `the ${allowedMinutes} allowed minutes are used up; steps not started: ${waiting.length}`
  return sumOutcomes([outcome, failure(reason)])
}
